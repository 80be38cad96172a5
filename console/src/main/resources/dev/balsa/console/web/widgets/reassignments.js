import { h } from '../dom.js';
import { byteRate, partitionName, UNKNOWN } from '../format.js';
import { card, empty, link, muted } from './basics.js';
import { table } from './table.js';

const PAGE_SIZE = 8;

function goals({ brokers, moves }) {
  return [
    ...(moves.rebalancing ? ['Rebalancing'] : []),
    ...brokers.filter(({ state }) => state === 'DECOMMISSIONING').map(({ id }) => `Decommissioning broker ${id}`),
    ...Object.entries(moves.replicationFactors).map(([topic, factor]) => `Replication factor ${factor} for ${topic}`),
  ];
}

const progress = ({ percentCopied }) =>
  percentCopied < 0 ? UNKNOWN : [h('progress', { max: 100, value: percentCopied }), `${percentCopied} %`];

/** Creates the view of the replicas that are being moved. It takes the cluster, and is empty while nothing moves. */
export function reassignments() {
  const list = table(
    [
      {
        label: 'Partition',
        class: 'name',
        cell: ({ id }) => link(partitionName(id), 'topic', { name: id.topic, partition: id.partition }),
      },
      { label: 'From brokers', cell: ({ from }) => from.join(', ') },
      { label: 'To brokers', cell: ({ to }) => to.join(', ') },
      { label: 'Copied', cell: progress },
    ],
    PAGE_SIZE,
  );

  return (cluster) => {
    const { running, throttleBytesPerSecond } = cluster.moves;
    const facts = goals(cluster);
    if (facts.length === 0 && running.length === 0) return null;
    if (throttleBytesPerSecond > 0) facts.push(`at most ${byteRate(throttleBytesPerSecond)} per broker`);
    return card(
      'Reassignments',
      muted(facts.join(' · ')),
      list(
        running,
        empty('No partition is moving', 'If this persists, check that the brokers and the controller are healthy.'),
      ),
    );
  };
}
