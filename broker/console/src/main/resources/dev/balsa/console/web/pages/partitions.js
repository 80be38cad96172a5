import { h } from '../dom.js';
import { bytes, partitionName, plural, UNKNOWN } from '../format.js';
import { cluster } from '../live.js';
import {
  brokerLink,
  card,
  checkbox,
  empty,
  heading,
  loaded,
  matches,
  partitionLink,
  search,
  select,
  stateBadge,
} from '../widgets/basics.js';
import { omittedPartitions } from '../widgets/health.js';
import { foldButton, shown } from '../widgets/internal-topics.js';
import { legend, replicaKind, replicaText } from '../widgets/replica-map.js';
import { numberColumn, table } from '../widgets/table.js';

const replicas = (partition) =>
  partition.replicas.map((replica) =>
    h(
      'span.replica',
      { class: replicaKind(partition, replica), title: replicaText(partition, replica) },
      replica.brokerId,
    ),
  );

/** A replica that a new leader has never reached has an unknown lag, and is probably the slowest. */
function maxLag(partition) {
  const lags = partition.replicas.map(({ lagEntries }) => lagEntries);
  return lags.some((lag) => lag < 0) ? null : Math.max(...lags);
}

export const partitionTable = (pageSize, moreColumns = []) =>
  table(
    [
      { label: 'Partition', class: 'name', cell: partitionLink },
      { label: 'Status', cell: ({ status }) => stateBadge(status), sortBy: ({ status }) => status },
      {
        label: 'Leader',
        cell: ({ leaderId }) => (leaderId < 0 ? UNKNOWN : brokerLink(leaderId)),
        sortBy: ({ leaderId }) => leaderId,
      },
      { label: 'Replicas', cell: replicas },
      numberColumn('Replica lag', maxLag),
      numberColumn('Term', ({ leaderEpoch }) => leaderEpoch),
      numberColumn('Log start', ({ logStartOffset }) => logStartOffset),
      numberColumn('High watermark', ({ highWatermark }) => highWatermark),
      numberColumn('Size', ({ sizeBytes }) => sizeBytes, bytes),
      ...moreColumns,
    ],
    pageSize,
  );

export function partitionsPage(parameters) {
  const inputs = { filter: '', onlyProblems: parameters.has('problems'), leader: '' };
  const list = partitionTable();
  const isMatch = (partition) =>
    matches(partitionName(partition), inputs) &&
    (!inputs.onlyProblems || partition.status !== 'HEALTHY') &&
    (inputs.leader === '' || partition.leaderId === Number(inputs.leader));

  return () => {
    const leaders = [['', 'Any leader'], ...(cluster.data?.brokers ?? []).map(({ id }) => [id, `Led by broker ${id}`])];
    return [
      heading(
        'Partitions',
        { detail: 'Replica lag is the number of committed Raft entries that the slowest replica lacks.' },
        checkbox('Only problems', inputs, 'onlyProblems'),
        select('Leader', leaders, inputs.leader, (id) => (inputs.leader = id)),
        search('Filter partitions', inputs),
      ),
      loaded(cluster, ({ partitions }) => {
        const matching = partitions.filter(isMatch);
        const rows = shown(matching);
        return card(
          plural(rows.length, 'partition'),
          [foldButton(matching, 'partition'), legend()],
          omittedPartitions(cluster.data),
          list(
            rows,
            partitions.length
              ? empty('No partition matches')
              : empty('No partitions yet', 'Create a topic with `balsa topic create NAME`.'),
          ),
        );
      }),
    ];
  };
}
