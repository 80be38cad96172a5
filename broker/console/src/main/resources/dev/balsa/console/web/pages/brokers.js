import { poll, read } from '../api.js';
import { h } from '../dom.js';
import { byteRate, bytes, compact, count, duration, plural, UNKNOWN, words } from '../format.js';
import { brokerActivity, cluster, pollActivity, pollElections } from '../live.js';
import { badge, brokerLink, card, empty, figures, heading, link, loaded, muted } from '../widgets/basics.js';
import { chart, throughputChart } from '../widgets/chart.js';
import {
  brokerBadges,
  fullestLimits,
  limitTable,
  omittedPartitions,
  problemList,
  silentBrokers,
} from '../widgets/health.js';
import { foldButton, shown } from '../widgets/internal-topics.js';
import { legend } from '../widgets/replica-map.js';
import { numberColumn, table } from '../widgets/table.js';
import { electionTable } from './elections.js';
import { partitionTable } from './partitions.js';

const PAGE_SIZE = 10;
const DISK_TONES = { OPEN: 'good', CONGESTED: 'warn' };

const status = (broker) => h('span.badges', null, broker.alive && badge('Running', 'good'), brokerBadges(broker));

export function brokersPage(_, signal) {
  const activity = pollActivity({ samples: 1, limit: 1 }, signal);
  const own = ({ id }) => brokerActivity(activity.data, id);
  const list = table([
    { label: 'Broker', cell: ({ id }) => brokerLink(id), sortBy: ({ id }) => id },
    { label: 'Status', cell: status },
    { label: 'Address', class: 'optional', cell: ({ endpoint }) => endpoint },
    { label: 'Rack', class: 'optional', cell: ({ rack }) => rack || UNKNOWN },
    numberColumn('Leaders', ({ leaders }) => leaders),
    numberColumn('Replicas', ({ replicas }) => replicas),
    numberColumn('Stored', ({ sizeBytes }) => sizeBytes, bytes),
    numberColumn('Free', (broker) => own(broker)?.diskAvailableBytes, bytes),
    numberColumn('Produced', (broker) => own(broker)?.traffic.producedBytes.at(-1), byteRate),
    numberColumn('Fetched', (broker) => own(broker)?.traffic.fetchedBytes.at(-1), byteRate),
  ]);
  return () => [
    heading('Brokers'),
    loaded(cluster, ({ brokers }) => card(plural(brokers.length, 'broker'), silentBrokers(activity), list(brokers))),
  ];
}

export function brokerPage(parameters, signal) {
  const brokerId = Number(parameters.get('id'));
  const isOwn = (item) => item.brokerId === brokerId;
  const activity = pollActivity({ limit: 1 }, signal);
  const elections = pollElections({ brokerId }, signal);
  const disks = poll(() => read('ClusterService/ListDataDirectories', { brokerId }), { signal, delayMs: 5_000 });
  const partitionList = partitionTable(PAGE_SIZE);
  const electionList = electionTable(PAGE_SIZE);
  const limitList = limitTable({ showsBroker: false });
  const diskList = table([
    { label: 'Path', class: 'name', cell: ({ path }) => h('span.data', null, path) },
    { label: 'State', cell: ({ state }) => badge(words(state), DISK_TONES[state] ?? 'bad') },
    numberColumn('Free', ({ usableBytes }) => usableBytes, bytes),
    numberColumn('Capacity', ({ totalBytes }) => totalBytes, bytes),
    numberColumn('Replicas', ({ replicas }) => replicas),
    numberColumn('Fsync', ({ syncMicros }) => syncMicros / 1_000, duration),
    numberColumn('Corrupt ranges', ({ corruptRanges }) => corruptRanges),
  ]);

  function summary(broker, { problems, warnings }) {
    const own = brokerActivity(activity.data, brokerId);
    const findings = [...problems, ...warnings].filter(isOwn);
    return h(
      'section.card.health',
      { class: broker.alive ? 'warn' : 'bad', 'aria-label': 'Health' },
      findings.length > 0 && h('header', null, h('h2', null, 'This broker needs attention')),
      problemList(findings),
      figures([
        broker.alive ? ['Uptime', duration(own?.uptimeMs)] : ['Since last contact', duration(broker.lastContactMs)],
        ['Leaders', count(broker.leaders), `of ${plural(broker.replicas, 'replica')}`],
        ['Stored', bytes(broker.sizeBytes), own && `${bytes(own.diskAvailableBytes)} free`],
        ['Produced', byteRate(own?.traffic.producedBytes.at(-1))],
        ['Fetched', byteRate(own?.traffic.fetchedBytes.at(-1))],
      ]),
    );
  }

  function charts(data, { alive }) {
    const { error, traffic, fsyncMs, replicaLagEntries } = data.brokers.find(isOwn) ?? {};
    return h(
      'div.columns',
      null,
      card('Throughput', null, error ? empty('No metrics', alive && error) : throughputChart(data, traffic)),
      !error && card('Fsync latency', null, chart(data, [{ label: 'Mean', values: fsyncMs }], duration)),
      card('Replica lag', muted('Raft entries'), chart(data, [{ label: 'Lag', values: replicaLagEntries }], compact)),
    );
  }

  function partitions(data) {
    const own = data.partitions.filter(({ replicas }) => replicas.some(isOwn));
    return card(
      'Partitions',
      [foldButton(own, 'partition'), legend()],
      omittedPartitions(data),
      partitionList(shown(own), empty(own.length ? 'Only replicas of internal topics' : 'No replicas')),
    );
  }

  const view = (broker, data) => [
    summary(broker, data),
    loaded(activity, (series) => charts(series, broker)),
    broker.alive &&
      card(
        'Data directories',
        null,
        loaded(disks, ({ directories }) => diskList(directories)),
      ),
    partitions(data),
    card(
      'Leader changes',
      null,
      loaded(elections, ({ bursts }) => electionList(bursts, empty('No leader has changed'))),
    ),
    broker.alive && card('Limits', null, limitList(fullestLimits([broker]), empty('No report'))),
  ];

  return () => {
    const broker = cluster.data?.brokers.find(({ id }) => id === brokerId);
    const details = [
      broker?.endpoint,
      broker?.rack && `rack ${broker.rack}`,
      broker?.controllerVoter && 'voter of the controller quorum',
    ];
    return [
      heading(
        `Broker ${brokerId}`,
        { parent: link('Brokers', 'brokers'), detail: details.filter(Boolean).join(' · ') },
        broker && status(broker),
      ),
      loaded(cluster, (data) => (broker ? view(broker, data) : empty('No such broker'))),
    ];
  };
}
