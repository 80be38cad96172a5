import { h } from '../dom.js';
import { byteRate, clock, UNKNOWN } from '../format.js';
import uPlot from '../lib/uplot.js';
import { color } from '../theme.js';

const HEIGHT = 150;
const MIN_SECONDS = 60;
const COLORS = 5;
const plots = new WeakMap();

/**
 * A line chart over time.
 *
 * @param activity the GetActivityResponse that holds the values
 * @param series `{ label, values }`; a negative or absent value is a gap
 * @param minTop the least extent of the y axis
 */
export function chart(activity, series, format, minTop = 4) {
  return h('div.chart', {
    key: JSON.stringify([color('line'), series.map(({ label }) => label)]),
    dispose: (element) => plots.get(element)?.destroy(),
    draw(element) {
      if (!plots.has(element)) plots.set(element, new uPlot(options(series, format, minTop, element), [], element));
      const plot = plots.get(element);
      if (plot.width !== element.clientWidth) plot.setSize({ width: element.clientWidth, height: HEIGHT });
      plot.setData(columns(activity, series));
    },
  });
}

export const throughputChart = (activity, traffic) =>
  chart(
    activity,
    [
      { label: 'Produced', values: traffic?.producedBytes },
      { label: 'Fetched', values: traffic?.fetchedBytes },
    ],
    byteRate,
    1_000,
  );

/** Omits the time before any broker was running. */
function columns({ endTimeMs, intervalMs, traffic: { producedBytes } }, series) {
  const rows = [...producedBytes.keys()].slice(producedBytes.findIndex((value) => value >= 0));
  return [
    rows.map((i) => (endTimeMs - (rows.at(-1) - i) * intervalMs) / 1_000),
    ...series.map(({ values }) => rows.map((i) => (values?.[i] >= 0 ? values[i] : null))),
  ];
}

function options(series, format, minTop, element) {
  const axis = { stroke: color('muted'), font: `11px ${getComputedStyle(element).fontFamily}`, ticks: { show: false } };
  const line = ({ label }, i) => {
    const stroke = color(`series-${i % COLORS}`);
    return {
      label,
      stroke,
      width: 1.75,
      fill: i === 0 && series.length <= 2 ? stroke.replace(')', ', 0.08)') : undefined,
      points: { show: false },
      // Without a cursor, the legend shows the latest value.
      value: (plot, value, column, row) => format(row == null ? plot.data[column]?.at(-1) : value),
    };
  };
  return {
    width: element.clientWidth,
    height: HEIGHT,
    padding: [10, 22, 0, 0],
    cursor: { y: false, drag: { x: false } },
    legend: { markers: { width: 0, fill: (_, column) => color(`series-${(column + COLORS - 1) % COLORS}`) } },
    scales: {
      x: {
        range(plot) {
          const end = plot.data[0]?.at(-1) ?? Date.now() / 1_000;
          return [Math.min(plot.data[0]?.[0] ?? end, end - MIN_SECONDS), end];
        },
      },
      y: { range: (_, min, max) => [0, Math.max(minTop, 1.15 * (max ?? 0))] },
    },
    axes: [
      { ...axis, size: 26, space: 80, grid: { show: false }, values: (_, ticks) => ticks.map((s) => clock(1_000 * s)) },
      {
        ...axis,
        size: format(1_000).length > 4 ? 66 : 44,
        space: 32,
        grid: { stroke: color('line'), width: 1 },
        values: (_, ticks) => ticks.map(format),
      },
    ],
    series: [{ value: (_, seconds) => (seconds == null ? UNKNOWN : clock(1_000 * seconds)) }, ...series.map(line)],
  };
}
