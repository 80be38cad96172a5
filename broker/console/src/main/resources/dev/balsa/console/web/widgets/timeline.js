import { h } from '../dom.js';
import { clock, dateTime, plural, unprefixed, words } from '../format.js';

const TRACK = 34;
const TICKS = [0, 25, 50, 75, 100];
const DAY_MS = 86_400_000;
/** By ElectionCause, its label and tone: 'bad' for a failure, 'good' for a planned change. */
const CAUSES = {
  UNSPECIFIED: ['Unknown', 'neutral'],
  NEW_PARTITION: ['First election', 'neutral'],
  LEADER_UNREACHABLE: ['Leader unreachable', 'bad'],
  LEADER_TIMEOUT: ['Leader timed out', 'bad'],
  RESTART: ['No leader at startup', 'neutral'],
  QUORUM_LOST: ['Quorum lost', 'bad'],
  RECOVERY: ['Forced recovery', 'bad'],
  BALANCING: ['Leader balancing', 'good'],
  OPERATOR: ['Operator request', 'good'],
  DRAIN: ['Broker drained', 'good'],
  SHUTDOWN: ['Controlled shutdown', 'good'],
  REASSIGNMENT: ['Reassignment', 'good'],
  DISK: ['Disk problem', 'bad'],
  SLOW_BROKER: ['Slow broker', 'bad'],
};

/** Returns `[label, tone]`. */
export const cause = (burst) => CAUSES[unprefixed(String(burst.cause))] ?? [words(String(burst.cause)), 'neutral'];

export const subject = (burst) => (burst.controller ? 'Controller' : plural(burst.count, 'partition'));

export function change({ previousLeaderId: from, leaderId: to }) {
  if (from < 0) return `Broker ${to} elected`;
  return from === to ? `Broker ${to} re-elected` : `Broker ${from} → broker ${to}`;
}

const origin = ({ previousLeaderId, leaderId }) => (previousLeaderId < 0 ? leaderId : previousLeaderId);

/** One track per broker. A mark is on the track of the new leader, and its line comes from that of the old one. */
export function timeline({ bursts, sinceMs, nowMs }, brokers, maxSpanMs) {
  const spanMs = Math.max(60_000, Math.min(maxSpanMs, nowMs - sinceMs));
  const shown = bursts.filter(({ atMs }) => atMs >= nowMs - spanMs);
  const ids = [
    ...new Set([...brokers.map(({ id }) => id), ...shown.flatMap((burst) => [origin(burst), burst.leaderId])]),
  ];
  ids.sort((a, b) => a - b);
  const x = (atMs) => `${Math.min(100, 100 - (100 * (nowMs - atMs)) / spanMs)}%`;
  const y = (id) => (ids.indexOf(id) + 0.5) * TRACK;
  const tick = (percent) => {
    const atMs = nowMs - spanMs * (1 - percent / 100);
    const anchor = percent === 0 ? 'start' : percent === 100 ? 'end' : 'middle';
    return h(
      'text',
      { class: percent % 50 > 0 && 'optional', x: `${percent}%`, y: ids.length * TRACK + 14, 'text-anchor': anchor },
      percent === 100 ? 'now' : spanMs > DAY_MS ? dateTime(atMs).slice(5, 16) : clock(atMs),
    );
  };
  const mark = (burst) =>
    h(
      'g',
      { class: burst.controller ? 'controller' : cause(burst)[1] },
      h('title', null, `${clock(burst.atMs)} ${subject(burst)}: ${change(burst)} (${cause(burst)[0]})`),
      h('line', { x1: x(burst.atMs), x2: x(burst.atMs), y1: y(origin(burst)), y2: y(burst.leaderId) }),
      h('circle.origin', { cx: x(burst.atMs), cy: y(origin(burst)), r: 2.5 }),
      h('circle', { cx: x(burst.atMs), cy: y(burst.leaderId), r: Math.min(14, 5 + Math.log2(burst.count)) }),
    );

  return h(
    'div.timeline',
    null,
    h(
      'ul',
      null,
      ids.map((id) => h('li', null, `Broker ${id}`)),
    ),
    h(
      'svg',
      { height: ids.length * TRACK + 20, role: 'img', 'aria-label': 'Elections over time' },
      ids.map((id) => h('line.track', { x1: 0, x2: '100%', y1: y(id), y2: y(id) })),
      TICKS.map(tick),
      shown.toSorted((a, b) => b.count - a.count || a.controller - b.controller).map(mark),
    ),
    shown.length === 0 && h('p', null, 'No elections in this period'),
  );
}

export const timelineLegend = () =>
  h(
    'ul.legend.round',
    null,
    h('li', null, h('i.leader'), 'Planned'),
    h('li', null, h('i.down'), 'After a failure'),
    h('li', null, h('i.other'), 'Other'),
    h('li', null, h('i.learner'), 'New controller'),
  );
