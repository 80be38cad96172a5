import { get, poll } from '../api.js';
import { h } from '../dom.js';
import { byteRate, bytes, compact, count, duration, plural, words } from '../format.js';
import { cluster, replicaLag, stats, traffic } from '../live.js';
import { badge, card, empty, figures, heading, link, loaded, muted, prose, stateBadge } from '../widgets/basics.js';
import { chart } from '../widgets/chart.js';
import { reassignments } from '../widgets/reassignments.js';
import { legend, replicaMap } from '../widgets/replica-map.js';
import { table } from '../widgets/table.js';
import { timeline, timelineLegend } from '../widgets/timeline.js';

const MAX_SERIES = 5;
const LIMITS_PER_PAGE = 8;
const LIMIT_TONES = { OK: 'good', WARNING: 'warn', EXHAUSTED: 'bad' };

const ratio = ({ used, max }) => used / Math.max(1, max);
const amount = (value, { unit }) => (unit === 'BYTES' ? bytes(value) : count(value));
const LIMIT_COLUMNS = [
  { label: 'Limit', cell: ({ name }) => name },
  { label: 'Broker', class: 'number', cell: ({ broker }) => String(broker) },
  { label: 'Used', class: 'number', cell: (limit) => amount(limit.used, limit) },
  { label: 'Maximum', class: 'number', cell: (limit) => amount(limit.max, limit) },
  { label: 'Rejections', class: 'number', cell: ({ rejections }) => count(rejections) },
  { label: 'Use', cell: (limit) => badge(`${Math.floor(100 * ratio(limit))} %`, LIMIT_TONES[limit.level]) },
];

/** Each limit once, the most used first. */
function fullestLimits({ brokers }) {
  const all = brokers.flatMap(({ id, limits }) => limits.map((limit) => ({ ...limit, broker: id })));
  all.sort((a, b) => ratio(b) - ratio(a));
  return all.filter((limit, index) => all.findIndex(({ name }) => name === limit.name) === index);
}

export function overviewPage(_, signal) {
  const elections = poll(() => get('elections'), { signal });
  const map = replicaMap();
  const moves = reassignments();
  const limits = table(LIMIT_COLUMNS, LIMITS_PER_PAGE);
  return () => [
    heading('Overview', { detail: cluster.data && `Cluster ${cluster.data.clusterId}` }),
    loaded(cluster, (data) => [
      health(data),
      card(
        'Leaders and replicas',
        data.partitions.length > 0 && legend(),
        h(
          'div.brokers',
          null,
          data.brokers.map((broker) => brokerPanel(broker, data, map)),
        ),
        data.partitions.length === 0 && empty('No topics yet', 'Create one with `balsa topic create NAME`.'),
        map.tooltip(data.partitions),
      ),
      moves(data),
      h('div.columns', null, throughput(), consumerLag(), replicationLag()),
      card(
        'Elections',
        [timelineLegend(), link('Details', 'elections')],
        loaded(elections, (history) => timeline(history, data.brokers, 15 * 60_000)),
      ),
      card('Limits', muted('on the broker that uses most of each'), limits(fullestLimits(data), empty('No report'))),
    ]),
  ];
}

function health({ problems, warnings, brokers, partitions, topics, controller }) {
  const having = (status) => partitions.filter((partition) => partition.status === status).length;
  const [leaderless, underReplicated] = [having('LEADERLESS'), having('UNDER_REPLICATED')];
  const alive = brokers.filter((broker) => broker.alive).length;
  const total = stats.error ? null : stats.data?.total;
  const [tone, title] = cluster.error
    ? ['neutral', 'Health is unknown']
    : problems.length === 0
      ? ['good', 'The cluster is healthy']
      : [
          leaderless > 0 || controller.leader < 0 ? 'bad' : 'warn',
          `The cluster has ${plural(problems.length, 'problem')}`,
        ];
  return h(
    'section.card.health',
    { class: tone, 'aria-label': 'Health' },
    h(
      'header',
      null,
      h('h2', null, title),
      tone === 'good' && muted('Every broker responds and every replica is in sync.'),
    ),
    problems.length + warnings.length > 0 &&
      h(
        'ul.problems',
        null,
        [...problems, ...warnings].map(({ kind, message }) =>
          h('li', null, h('strong', null, words(kind)), h('span', null, prose(message))),
        ),
      ),
    figures([
      [
        'Brokers',
        `${alive} of ${brokers.length}`,
        controller.leader < 0 ? 'no controller' : `controller is ${controller.leader}`,
        alive < brokers.length && 'bad',
      ],
      ['Partitions', count(partitions.length), `in ${plural(topics.length, 'topic')}`],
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
      ['Produced', byteRate(total?.producedBytes), `${compact(total?.producedRecords)} records/s`],
      ['Fetched', byteRate(total?.fetchedBytes), `${compact(total?.fetchedRecords)} records/s`],
    ]),
  );
}

function brokerPanel(broker, { controller, partitions }, map) {
  const own = stats.data?.brokers.get(broker.id);
  const facts = broker.alive
    ? [
        own?.fsyncMs != null && `fsync ${duration(own.fsyncMs)}`,
        own && `${bytes(own.logBytes)} stored`,
        own && `${bytes(own.diskAvailableBytes)} free`,
      ]
    : [broker.lastContactMs >= 0 ? `last contact ${duration(broker.lastContactMs)} ago` : 'no recent contact'];
  return h(
    'section.broker',
    { class: !broker.alive && 'down', 'aria-label': `Broker ${broker.id}` },
    h(
      'header',
      null,
      h('h3', null, `Broker ${broker.id}`),
      !broker.alive && badge('Unreachable', 'bad'),
      broker.state !== 'ACTIVE' && stateBadge(broker.state),
      controller.leader === broker.id && badge('Controller', 'info'),
      h(
        'span.leads',
        null,
        broker.controllerOnly ? 'hosts no partitions' : `leads ${count(broker.leaders)} of ${count(broker.replicas)}`,
      ),
    ),
    partitions.length > 0 && !broker.controllerOnly && map.grid(broker, partitions),
    h('p', null, [broker.endpoint, broker.rack && `rack ${broker.rack}`].filter(Boolean).join(' · ')),
    h('p', null, facts.filter(Boolean).join(' · ') || 'no metrics'),
  );
}

/** Names the brokers whose numbers are missing from the charts. */
export function silentBrokers() {
  const silent = stats.data?.silent ?? [];
  return (
    silent.length > 0 &&
    h(
      'span.muted',
      { title: silent.map(({ error }) => error).join('\n') },
      `without broker ${silent.map(({ broker }) => broker).join(', ')}`,
    )
  );
}

const throughput = () =>
  card(
    'Throughput',
    silentBrokers(),
    loaded(stats, () =>
      chart(
        traffic,
        [
          { label: 'Produced', value: ({ total }) => total?.producedBytes },
          { label: 'Fetched', value: ({ total }) => total?.fetchedBytes },
        ],
        byteRate,
        1_000,
      ),
    ),
  );

/** The keys with the highest values in any sample, in a stable order. */
function largest(samples, valuesOf) {
  const peaks = new Map();
  for (const sample of samples)
    valuesOf(sample).forEach((value, key) => peaks.set(key, Math.max(value, peaks.get(key) ?? 0)));
  const keys = [...peaks.keys()].sort((a, b) => peaks.get(b) - peaks.get(a)).slice(0, MAX_SERIES);
  return keys.sort((a, b) => (a < b ? -1 : 1));
}

const consumerLag = () =>
  card(
    'Consumer lag',
    muted('records'),
    loaded(stats, () => {
      const names = largest(traffic, ({ groups }) => groups);
      return names.length === 0
        ? empty('No committed offsets', 'Lag appears once a consumer group commits.')
        : chart(
            traffic,
            names.map((label) => ({ label, value: ({ groups }) => groups.get(label) })),
            compact,
          );
    }),
  );

function replicationLag() {
  const ids = largest(replicaLag, ({ brokers }) => brokers);
  return card(
    'Replica lag',
    muted('Raft entries'),
    ids.length === 0
      ? empty('No replicas', 'Lag appears once there is a topic.')
      : chart(
          replicaLag,
          ids.map((id) => ({ label: `Broker ${id}`, value: ({ brokers }) => brokers.get(id) })),
          compact,
        ),
  );
}
