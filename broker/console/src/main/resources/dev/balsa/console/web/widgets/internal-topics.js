// Folds the topics in which brokers keep groups and transactions. Their unhealthy partitions are always shown.
import { plural } from '../format.js';
import { button } from './basics.js';

/** One choice for all pages. */
let isUnfolded = false;
const foldedClusters = new WeakMap();

const isFoldable = (item) => item.internal && item.status === 'HEALTHY';

/** Filters topics or partitions. */
export const shown = (items) => (isUnfolded ? items : items.filter((item) => !isFoldable(item)));

/** The `topics` and `partitions` of the map. The same data gives the same object, so that its layout is reused. */
export function shownOnMap(data) {
  if (isUnfolded) return data;
  if (!foldedClusters.has(data)) {
    const topics = shown(data.topics).map((topic) => ({ ...topic, partitions: shown(topic.partitions) }));
    foldedClusters.set(data, { topics, partitions: shown(data.partitions) });
  }
  return foldedClusters.get(data);
}

/** Says how many of the items are folded, and unfolds them. */
export function foldButton(items, noun) {
  const number = items.filter(isFoldable).length;
  const label = `${isUnfolded ? 'Hide' : 'Show'} ${plural(number, `healthy internal ${noun}`)}`;
  return number > 0 && button(label, () => (isUnfolded = !isUnfolded), { class: 'plain' });
}
