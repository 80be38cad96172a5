import { action, brokerTime, change, poll, read } from '../api.js';
import { reveal } from '../bytes.js';
import { h } from '../dom.js';
import { dateTime, duration, plural } from '../format.js';
import {
  brokerLink,
  button,
  card,
  checkbox,
  empty,
  figures,
  heading,
  link,
  loaded,
  matches,
  muted,
  outcome,
  partitionLink,
  search,
  stateBadge,
} from '../widgets/basics.js';
import { numberColumn, table } from '../widgets/table.js';

const MAX_LISTED = 1_000;
const UNFINISHED = ['ONGOING', 'PREPARE_COMMIT', 'PREPARE_ABORT'].map((state) => `TRANSACTION_STATE_${state}`);

const openMs = ({ startedAtMs }) => (startedAtMs === undefined ? null : Math.max(0, brokerTime() - startedAtMs));

async function listTransactions(inputs) {
  const request = { startAfter: '', states: inputs.unfinished ? UNFINISHED : [] };
  const found = [];
  do {
    const page = await read('TransactionService/ListTransactions', request);
    found.push(...page.transactions.filter(({ transactionalId }) => matches(transactionalId, inputs)));
    request.startAfter = page.nextStartAfter;
  } while (request.startAfter && found.length <= MAX_LISTED);
  return { transactions: found.slice(0, MAX_LISTED), truncated: found.length > MAX_LISTED };
}

export function transactionsPage(_, signal) {
  const inputs = { filter: '', unfinished: false };
  const listing = poll(() => listTransactions(inputs), { signal });
  const list = table([
    {
      label: 'Transactional id',
      class: 'name',
      cell: ({ transactionalId: id }) => link(reveal(id), 'transaction', { id }),
      sortBy: ({ transactionalId: id }) => id,
    },
    { label: 'Latest transaction', cell: ({ state }) => stateBadge(state), sortBy: ({ state }) => state },
    { label: 'Coordinator', cell: ({ coordinatorId }) => brokerLink(coordinatorId) },
    numberColumn('Open for', openMs, duration),
    numberColumn('Timeout', ({ transactionTimeoutMs }) => transactionTimeoutMs, duration),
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
  const transaction = poll(
    async () => (await read('TransactionService/DescribeTransaction', { transactionalId: id })).transaction,
    { signal },
  );
  const aborting = action();
  const partitions = table([
    {
      label: 'Partition',
      class: 'name',
      cell: partitionLink,
    },
    { label: 'State', cell: ({ state }) => state },
  ]);

  function abort() {
    if (!confirm(`Abort the open transaction of "${reveal(id)}"? Its producer gets an error and must begin again.`))
      return;
    aborting.run(async () => {
      const { aborted } = await change('TransactionService/AbortTransaction', { transactionalId: id });
      transaction.refresh();
      return aborted ? 'The transaction was aborted.' : 'No transaction was open any more.';
    });
  }

  return () => [
    heading(
      reveal(id),
      { parent: link('Transactions', 'transactions') },
      transaction.data?.state === 'TRANSACTION_STATE_ONGOING' &&
        button('Abort transaction', abort, { class: 'danger', disabled: aborting.isRunning }),
    ),
    outcome(aborting),
    loaded(transaction, (data) => [
      h(
        'section.card',
        null,
        figures([
          ['Latest transaction', stateBadge(data.state), dateTime(data.updatedAtMs)],
          ['Open for', duration(openMs(data)), `times out after ${duration(data.transactionTimeoutMs)}`],
          ['Producer epoch', data.producerEpoch, `producer ${data.producerId}`],
          ['Coordinator', `Broker ${data.coordinatorId}`],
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
