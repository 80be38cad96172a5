import { h } from '../dom.js';
import { count, plural } from '../format.js';
import { READ_COMMITTED } from '../records.js';
import { empty, notice } from './basics.js';

const MAX_NAMED = 8;

function unreadNotice(unread, partitionCount) {
  const named = unread.slice(0, MAX_NAMED).map(({ partition }) => partition);
  const more = unread.length > MAX_NAMED ? ` and ${count(unread.length - MAX_NAMED)} more` : '';
  const [{ partition, message }] = unread;
  return notice(
    'warn',
    `${count(unread.length)} of ${plural(partitionCount, 'partition')} could not be read (${named.join(', ')}${more}), ` +
      `so newer records may be missing. Partition ${partition}: ${message}`,
  );
}

function noRecords(unread, isolationLevel) {
  if (unread.length > 0) return empty('No records were read');
  return isolationLevel === READ_COMMITTED
    ? empty('No committed records', 'Records of open and aborted transactions are shown with `read_uncommitted`.')
    : empty('This topic is empty', 'Choose Follow to see records as they arrive.');
}

/** Shows a result of `readNewestRecords` in a record list. */
export const newestRecords = ({ records, unread, partitionCount, isolationLevel }, rows) => [
  unread.length > 0 && unreadNotice(unread, partitionCount),
  records.length === 0
    ? noRecords(unread, isolationLevel)
    : [
        rows.view(records, { showsPartition: true }),
        h(
          'div.pager',
          null,
          h(
            'span',
            null,
            `The newest ${plural(records.length, 'record')}, by timestamp. Enter a partition for older ones.`,
          ),
        ),
      ],
];
