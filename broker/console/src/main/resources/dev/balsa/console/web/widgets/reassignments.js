import { h } from '../dom.js';
import { byteRate, UNKNOWN } from '../format.js';
import { card, empty, muted, partitionLink } from './basics.js';
import { table } from './table.js';

const PAGE_SIZE = 8;

function goals({ brokers, topics, rebalancing }) {
  return [
    ...(rebalancing ? ['Rebalancing'] : []),
    ...brokers.filter(({ state }) => state === 'DECOMMISSIONING').map(({ id }) => `Decommissioning broker ${id}`),
    ...topics
      .filter((topic) => topic.targetReplicationFactor > 0)
      .map((topic) => `Replication factor ${topic.targetReplicationFactor} for ${topic.name}`),
  ];
}

const progress = ({ reassignment: { percentCopied } }) =>
  percentCopied < 0 ? UNKNOWN : [h('progress', { max: 100, value: percentCopied }), `${percentCopied} %`];

/** Creates the view of the replicas that are being moved. It takes the cluster, and is empty while nothing moves. */
export function reassignments() {
  const list = table(
    [
      {
        label: 'Partition',
        class: 'name',
        cell: partitionLink,
      },
      { label: 'From brokers', cell: ({ reassignment }) => reassignment.fromBrokers.join(', ') },
      { label: 'To brokers', cell: ({ reassignment }) => reassignment.toBrokers.join(', ') },
      { label: 'Copied', cell: progress },
    ],
    PAGE_SIZE,
  );

  return (cluster) => {
    const running = cluster.partitions.filter(({ reassignment }) => reassignment);
    const throttle = cluster.moveThrottleBytesPerSecond;
    const details = goals(cluster);
    if (details.length === 0 && running.length === 0) return null;
    if (throttle > 0) details.push(`at most ${byteRate(throttle)} per broker`);
    return card(
      'Reassignments',
      muted(details.join(' · ')),
      list(
        running,
        empty('No partition is moving', 'If this persists, check that the brokers and the controller are healthy.'),
      ),
    );
  };
}
