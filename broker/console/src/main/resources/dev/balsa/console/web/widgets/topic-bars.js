// The replica map of a large cluster: one bar per topic, divided by the states of a broker's replicas.
import { h } from '../dom.js';
import { count, plural } from '../format.js';
import { link, muted } from './basics.js';
import { LEGEND, replicaKind } from './replica-map.js';

const MAX_BARS = 12;

const severity = (topic) => (topic.leaderlessPartitions ? 2 : topic.underReplicatedPartitions ? 1 : 0);

function bar(brokerId, label, partitions) {
  const kinds = Object.groupBy(partitions, (partition) =>
    replicaKind(
      partition,
      partition.replicas.find((replica) => replica.brokerId === brokerId),
    ),
  );
  const parts = Object.entries(LEGEND).map(
    ([kind, text]) =>
      kinds[kind] &&
      h('i', { class: kind, title: `${text}: ${count(kinds[kind].length)}`, style: { flexGrow: kinds[kind].length } }),
  );
  return [label, h('div', null, parts), h('span.muted.number', null, count(partitions.length))];
}

/** Topics with problems come first, then the largest user topics. The last bar covers all others. */
export function topicBars(broker, { topics }) {
  const ranked = topics
    .filter(({ partitions }) => partitions.length > 0)
    .sort((a, b) => severity(b) - severity(a) || a.internal - b.internal || b.partitionCount - a.partitionCount);
  const others = ranked.length > MAX_BARS ? ranked.splice(MAX_BARS - 1) : [];
  return h(
    'div.bars',
    null,
    ranked.map(({ name, partitions }) => bar(broker.id, link(name, 'topic', { name, tab: 'partitions' }), partitions)),
    others.length > 0 &&
      bar(
        broker.id,
        muted(plural(others.length, 'other topic')),
        others.flatMap(({ partitions }) => partitions),
      ),
  );
}
