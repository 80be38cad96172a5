import { h } from '../dom.js';
import { clock, dateTime, plural } from '../format.js';

const LANE = 34;
const TICKS = [0, 25, 50, 75, 100];
const DAY_MS = 86_400_000;

export const subject = (burst) => (burst.controller ? 'Controller' : plural(burst.count, 'partition'));

export const change = ({ from, to }) => (from === to ? `Broker ${to} re-elected` : `Broker ${from} → broker ${to}`);

/** One lane per broker. A mark is on the lane of the new leader, and its line comes from that of the old one. */
export function timeline({ bursts, sinceMs, nowMs }, brokers, maxSpanMs) {
  const spanMs = Math.max(60_000, Math.min(maxSpanMs, nowMs - sinceMs));
  const shown = bursts.filter(({ atMs }) => atMs >= nowMs - spanMs);
  const ids = [...new Set([...brokers.map(({ id }) => id), ...shown.flatMap(({ from, to }) => [from, to])])];
  ids.sort((a, b) => a - b);
  const x = (atMs) => `${Math.min(100, 100 - (100 * (nowMs - atMs)) / spanMs)}%`;
  const y = (id) => (ids.indexOf(id) + 0.5) * LANE;
  const tick = (percent) => {
    const atMs = nowMs - spanMs * (1 - percent / 100);
    const anchor = percent === 0 ? 'start' : percent === 100 ? 'end' : 'middle';
    return h(
      'text',
      { x: `${percent}%`, y: ids.length * LANE + 14, 'text-anchor': anchor },
      percent === 100 ? 'now' : spanMs > DAY_MS ? dateTime(atMs).slice(5, 16) : clock(atMs),
    );
  };
  const mark = (burst) =>
    h(
      'g',
      { class: burst.controller ? 'controller' : 'partition' },
      h('title', null, `${clock(burst.atMs)} ${subject(burst)}: ${change(burst)}`),
      h('line', { x1: x(burst.atMs), x2: x(burst.atMs), y1: y(burst.from), y2: y(burst.to) }),
      h('circle.origin', { cx: x(burst.atMs), cy: y(burst.from), r: 2.5 }),
      h('circle', { cx: x(burst.atMs), cy: y(burst.to), r: Math.min(14, 5 + Math.log2(burst.count)) }),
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
      { height: ids.length * LANE + 20, role: 'img', 'aria-label': 'Elections over time' },
      ids.map((id) => h('line.lane', { x1: 0, x2: '100%', y1: y(id), y2: y(id) })),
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
    h('li', null, h('i.leader'), 'New partition leaders'),
    h('li', null, h('i.learner'), 'New controller'),
  );
