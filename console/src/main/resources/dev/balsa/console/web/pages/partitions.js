import { h } from '../dom.js';
import { plural, UNKNOWN } from '../format.js';
import { cluster } from '../live.js';
import { card, checkbox, empty, heading, loaded, matches, search, select, stateBadge } from '../widgets/basics.js';
import { legend, partitionHref, replicaKind, replicaText } from '../widgets/replica-map.js';
import { numberColumn, table } from '../widgets/table.js';

const name = ({ topic, number }) => `${topic}-${number}`;

const replicas = (partition) =>
  partition.replicas.map((replica) =>
    h(
      'span.replica',
      { class: replicaKind(partition, replica), title: replicaText(partition, replica) },
      replica.broker,
    ),
  );

/** A replica that a new leader has never reached has an unknown lag, and is probably the slowest. */
function maxLag(partition) {
  const lags = partition.replicas.map(({ lag }) => lag);
  return lags.some((lag) => lag < 0) ? null : Math.max(...lags);
}

export const partitionTable = () =>
  table([
    { label: 'Partition', class: 'name', cell: (row) => h('a', { href: partitionHref(row) }, name(row)) },
    { label: 'Status', cell: ({ status }) => stateBadge(status), sortBy: ({ status }) => status },
    {
      label: 'Leader',
      cell: ({ leader }) => (leader < 0 ? UNKNOWN : `Broker ${leader}`),
      sortBy: ({ leader }) => leader,
    },
    { label: 'Replicas', cell: replicas },
    numberColumn('Replica lag', maxLag),
    numberColumn('Term', ({ term }) => term),
    numberColumn('Log start', ({ start }) => start),
    numberColumn('High watermark', ({ end }) => end),
  ]);

export function partitionsPage(parameters) {
  const inputs = { filter: '', onlyProblems: parameters.has('problems'), leader: '' };
  const list = partitionTable();
  const isShown = (partition) =>
    matches(name(partition), inputs) &&
    (!inputs.onlyProblems || partition.status !== 'HEALTHY') &&
    (inputs.leader === '' || partition.leader === Number(inputs.leader));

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
        const rows = partitions.filter(isShown);
        return card(
          plural(rows.length, 'partition'),
          legend(),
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
