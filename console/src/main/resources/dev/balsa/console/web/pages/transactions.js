import { action, get, poll, post } from '../api.js';
import { reveal } from '../bytes.js';
import { h } from '../dom.js';
import { dateTime, duration, partitionName, plural } from '../format.js';
import {
  button,
  card,
  checkbox,
  empty,
  figures,
  heading,
  link,
  loaded,
  muted,
  outcome,
  search,
  stateBadge,
} from '../widgets/basics.js';
import { numberColumn, table } from '../widgets/table.js';

export function transactionsPage(_, signal) {
  const inputs = { filter: '', unfinished: false };
  const listing = poll(() => get('transactions', inputs), { signal });
  const list = table([
    {
      label: 'Transactional id',
      class: 'name',
      cell: ({ id }) => link(reveal(id), 'transaction', { id }),
      sortBy: ({ id }) => id,
    },
    { label: 'Latest transaction', cell: ({ state }) => stateBadge(state), sortBy: ({ state }) => state },
    { label: 'Coordinator', cell: ({ coordinator }) => `Broker ${coordinator}` },
    numberColumn('Open for', ({ openMs }) => openMs, duration),
    numberColumn('Timeout', ({ timeoutMs }) => timeoutMs, duration),
    numberColumn('Last change', ({ updatedAtMs }) => updatedAtMs, dateTime),
  ]);
  const none = () =>
    inputs.filter || inputs.unfinished
      ? empty('No transactional id matches')
      : empty('No transactional ids', 'Write a transaction with `balsa produce TOPIC --transactional-id ID`.');
  return () => [
    heading(
      'Transactions',
      { detail: 'An open transaction holds back read_committed consumers of its partitions.' },
      checkbox('Only unfinished', inputs, 'unfinished', listing.refresh),
      search('Filter ids', inputs, listing.refresh),
    ),
    loaded(listing, ({ transactions, truncated }) =>
      card(
        plural(transactions.length, 'transactional id'),
        truncated && muted('There are more; use the filter.'),
        list(transactions, none()),
      ),
    ),
  ];
}

export function transactionPage(parameters, signal) {
  const id = parameters.get('id') ?? '';
  const transaction = poll(() => get('transaction', { id }), { signal });
  const aborting = action();
  const partitions = table([
    {
      label: 'Partition',
      class: 'name',
      cell: (row) => link(partitionName(row), 'topic', { name: row.topic, partition: row.partition }),
    },
    { label: 'State', cell: ({ state }) => state },
  ]);

  function abort() {
    if (!confirm(`Abort the open transaction of "${reveal(id)}"? Its producer gets an error and must begin again.`))
      return;
    aborting.run(async () => {
      const { aborted } = await post('transaction/abort', { id });
      transaction.refresh();
      return aborted ? 'The transaction was aborted.' : 'No transaction was open any more.';
    });
  }

  return () => [
    heading(
      reveal(id),
      { parent: link('Transactions', 'transactions') },
      transaction.data?.state === 'ONGOING' &&
        button('Abort transaction', abort, { class: 'danger', disabled: aborting.isRunning }),
    ),
    outcome(aborting),
    loaded(transaction, (data) => [
      h(
        'section.card',
        null,
        figures([
          ['Latest transaction', stateBadge(data.state), dateTime(data.updatedAtMs)],
          ['Open for', duration(data.openMs), `times out after ${duration(data.timeoutMs)}`],
          ['Producer epoch', data.producerEpoch, `producer ${data.producerId}`],
          ['Coordinator', `Broker ${data.coordinator}`],
        ]),
      ),
      card(
        'Partitions',
        null,
        partitions(
          [
            ...data.partitions.map((partition) => ({ ...partition, state: 'In the open transaction' })),
            ...data.awaitingMarkers.map((partition) => ({
              ...partition,
              state: 'Awaits the marker of an ended transaction',
            })),
          ],
          empty('No partition waits for this id'),
        ),
      ),
    ]),
  ];
}
