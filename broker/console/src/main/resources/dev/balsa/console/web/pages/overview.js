import { h } from '../dom.js';
import { byteRate, bytes, compact, count, duration, plural } from '../format.js';
import { brokerActivity, cluster, pollActivity, pollElections } from '../live.js';
import { brokerLink, card, empty, figures, heading, link, loaded, muted } from '../widgets/basics.js';
import { chart, throughputChart } from '../widgets/chart.js';
import {
  brokerBadges,
  fullestLimits,
  limitTable,
  omittedPartitions,
  problemList,
  silentBrokers,
} from '../widgets/health.js';
import { foldButton, shownOnMap } from '../widgets/internal-topics.js';
import { reassignments } from '../widgets/reassignments.js';
import { legend, replicaMap } from '../widgets/replica-map.js';
import { timeline, timelineLegend } from '../widgets/timeline.js';
import { topicBars } from '../widgets/topic-bars.js';

const MAX_SERIES = 5;

/** More tiles than these cannot be told apart. */
const fitsTiles = ({ topicCount, partitionCount }) => topicCount <= 24 && partitionCount <= 500;

export function overviewPage(_, signal) {
  const elections = pollElections({}, signal);
  const activity = pollActivity({ limit: MAX_SERIES }, signal);
  const map = replicaMap();
  const moves = reassignments();
  const limits = limitTable({ showsBroker: true });
  return () => [
    heading('Overview', { detail: cluster.data && `Cluster ${cluster.data.clusterId}` }),
    loaded(cluster, (data) => [
      health(data, activity.error ? null : activity.data?.traffic),
      card(
        'Leaders and replicas',
        [foldButton(data.partitions, 'partition'), data.partitions.length > 0 && legend()],
        omittedPartitions(data),
        h(
          'div.brokers',
          null,
          data.brokers.map((broker) => brokerPanel(broker, brokerActivity(activity.data, broker.id), data, map)),
        ),
        shownOnMap(data).topics.length === 0 && empty('No topics yet', 'Create one with `balsa topic create NAME`.'),
        map.tooltip(shownOnMap(data).partitions),
      ),
      moves(data),
      h(
        'div.columns',
        null,
        card(
          'Throughput',
          silentBrokers(activity),
          loaded(activity, (series) => throughputChart(series, series.traffic)),
        ),
        card('Consumer lag', muted('records'), loaded(activity, consumerLag)),
        card('Replica lag', muted('Raft entries'), loaded(activity, replicaLag)),
      ),
      card(
        'Elections',
        [timelineLegend(), link('Details', 'elections')],
        loaded(elections, (history) => timeline(history, data.brokers, 15 * 60_000)),
      ),
      card(
        'Limits',
        muted('on the broker that uses most of each'),
        limits(fullestLimits(data.brokers), empty('No report')),
      ),
    ]),
  ];
}

function health({ problems, warnings, brokers, topics, topicCount, partitionCount, controllerId }, traffic) {
  const total = (name) => topics.reduce((sum, topic) => sum + topic[name], 0);
  const [leaderless, underReplicated] = [total('leaderlessPartitions'), total('underReplicatedPartitions')];
  const alive = brokers.filter((broker) => broker.alive).length;
  const rate = (series) => traffic?.[series].at(-1);
  const withoutProblems = warnings.some(({ kind }) => kind === 'CLUSTER_OVERLOADED')
    ? ['warn', 'The cluster is overloaded']
    : ['good', 'The cluster is healthy'];
  const [tone, title] = cluster.error
    ? ['neutral', 'Health is unknown']
    : problems.length === 0
      ? withoutProblems
      : [leaderless > 0 || controllerId < 0 ? 'bad' : 'warn', `The cluster has ${plural(problems.length, 'problem')}`];
  return h(
    'section.card.health',
    { class: tone, 'aria-label': 'Health' },
    h(
      'header',
      null,
      h('h2', null, title),
      tone === 'good' && muted('Every broker responds and every replica is in sync.'),
    ),
    problemList([...problems, ...warnings]),
    figures([
      [
        'Brokers',
        `${alive} of ${brokers.length}`,
        controllerId < 0 ? 'no controller' : `controller is ${controllerId}`,
        alive < brokers.length && 'bad',
      ],
      ['Partitions', count(partitionCount), `in ${plural(topicCount, 'topic')}`],
      [
        'Leaderless',
        count(leaderless),
        leaderless > 0 ? link('Show partitions', 'partitions', { problems: 1 }) : 'partitions',
        leaderless > 0 && 'bad',
      ],
      [
        'Under-replicated',
        count(underReplicated),
        underReplicated > 0 ? link('Show partitions', 'partitions', { problems: 1 }) : 'partitions',
        underReplicated > 0 && 'warn',
      ],
      ['Produced', byteRate(rate('producedBytes')), `${compact(rate('producedRecords'))} records/s`],
      ['Fetched', byteRate(rate('fetchedBytes')), `${compact(rate('fetchedRecords'))} records/s`],
    ]),
  );
}

function brokerPanel(broker, own, data, map) {
  const mapped = shownOnMap(data);
  const details = broker.alive
    ? [
        own?.fsyncMs.at(-1) >= 0 && `fsync ${duration(own.fsyncMs.at(-1))}`,
        broker.sizeBytes >= 0 && `${bytes(broker.sizeBytes)} stored`,
        own?.diskAvailableBytes >= 0 && `${bytes(own.diskAvailableBytes)} free`,
      ]
    : [broker.lastContactMs >= 0 ? `last contact ${duration(broker.lastContactMs)} ago` : 'no recent contact'];
  return h(
    'section.broker',
    { class: !broker.alive && 'down', 'aria-label': `Broker ${broker.id}` },
    h(
      'header',
      null,
      h('h3', null, brokerLink(broker.id)),
      brokerBadges(broker),
      h(
        'span.leads',
        null,
        broker.controllerOnly ? 'hosts no partitions' : `leads ${count(broker.leaders)} of ${count(broker.replicas)}`,
      ),
    ),
    mapped.partitions.length > 0 && !broker.controllerOnly && (fitsTiles(data) ? map.grid : topicBars)(broker, mapped),
    h('p', null, [broker.endpoint, broker.rack && `rack ${broker.rack}`].filter(Boolean).join(' · ')),
    h('p', null, details.filter(Boolean).join(' · ') || 'no metrics'),
  );
}

/** Keeps the colors of the lines when their ranks change. */
const byLabel = (a, b) => a.label.localeCompare(b.label, 'en', { numeric: true });

function consumerLag(activity) {
  const lines = activity.groups.map(({ group, lagRecords }) => ({ label: group, values: lagRecords }));
  return lines.length === 0
    ? empty('No committed offsets', 'Lag appears once a consumer group commits.')
    : chart(activity, lines.sort(byLabel), compact);
}

function replicaLag(activity) {
  const peak = ({ values }) => Math.max(0, ...values);
  const lines = activity.brokers.map((broker) => ({
    label: `Broker ${broker.brokerId}`,
    values: broker.replicaLagEntries,
  }));
  lines.sort((a, b) => peak(b) - peak(a));
  return chart(activity, lines.slice(0, MAX_SERIES).sort(byLabel), compact);
}
