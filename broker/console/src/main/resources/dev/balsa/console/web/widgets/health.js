import { h } from '../dom.js';
import { bytes, count, words } from '../format.js';
import { cluster } from '../live.js';
import { badge, brokerLink, notice, prose, stateBadge } from './basics.js';
import { table } from './table.js';

const LIMITS_PER_PAGE = 8;
const LIMIT_TONES = { OK: 'good', WARNING: 'warn', EXHAUSTED: 'bad' };

const ratio = ({ used, max }) => used / Math.max(1, max);
const amount = (value, { unit }) => (unit === 'BYTES' ? bytes(value) : count(value));

/** Takes the result of `fullestLimits`. */
export const limitTable = ({ showsBroker }) =>
  table(
    [
      { label: 'Limit', cell: ({ name, remedy }) => h('span', { title: remedy }, name) },
      { label: 'Use', cell: (limit) => badge(`${Math.floor(100 * ratio(limit))} %`, LIMIT_TONES[limit.level]) },
      showsBroker && { label: 'Broker', cell: ({ brokerId }) => brokerLink(brokerId) },
      { label: 'Used', class: 'number', cell: (limit) => amount(limit.used, limit) },
      { label: 'Maximum', class: 'number', cell: (limit) => amount(limit.max, limit) },
      { label: 'Rejections', class: 'number', cell: ({ rejections }) => count(rejections) },
      {
        label: 'Largest holder',
        cell: (limit) => (limit.holder ? `${limit.holder}: ${amount(limit.holderUsed, limit)}` : ''),
      },
    ].filter(Boolean),
    LIMITS_PER_PAGE,
  );

/** Each limit once, the most used first. */
export function fullestLimits(brokers) {
  const all = brokers.flatMap(({ id, limits }) => limits.map((limit) => ({ ...limit, brokerId: id })));
  all.sort((a, b) => ratio(b) - ratio(a));
  return all.filter((limit, index) => all.findIndex(({ name }) => name === limit.name) === index);
}

export const problemList = (problems) =>
  problems.length > 0 &&
  h(
    'ul.problems',
    null,
    problems.map(({ kind, message }) => h('li', null, h('strong', null, words(kind)), h('span', null, prose(message)))),
  );

/** The ways in which a broker differs from an ordinary, running one. */
export const brokerBadges = ({ id, alive, state }) => [
  !alive && badge('Unreachable', 'bad'),
  state !== 'ACTIVE' && stateBadge(state),
  cluster.data.controllerId === id && badge('Controller', 'info'),
];

export const omittedPartitions = ({ partitions, partitionCount }) =>
  partitions.length < partitionCount &&
  notice(
    'warn',
    `This covers ${count(partitions.length)} of ${count(partitionCount)} partitions. A topic's page has all of its own.`,
  );

/** Names the brokers whose numbers are missing from the charts. */
export function silentBrokers(activity) {
  const silent = activity.data?.brokers.filter(({ error }) => error) ?? [];
  return (
    silent.length > 0 &&
    h(
      'span.muted',
      { title: silent.map(({ error }) => error).join('\n') },
      `without broker ${silent.map(({ brokerId }) => brokerId).join(', ')}`,
    )
  );
}
