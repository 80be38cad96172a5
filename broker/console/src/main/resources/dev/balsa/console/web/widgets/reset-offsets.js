import { action, change, read } from '../api.js';
import { h } from '../dom.js';
import { count, inputTime, partitionName, plural, UNKNOWN } from '../format.js';
import { button, card, choice, empty, field, form, input, muted, notice, outcome } from './basics.js';
import { numberColumn, table } from './table.js';

const TARGETS = [
  ['earliest', 'Oldest record'],
  ['latest', 'End'],
  ['timestampMs', 'Time'],
  ['offset', 'Offset'],
  ['shiftBy', 'Shift by'],
];

const shift = ({ error, oldOffset, newOffset }) => (error || oldOffset === undefined ? 0 : newOffset - oldOffset);

function effect(row) {
  if (row.error) return h('span.bad', null, row.error.message);
  if (row.oldOffset === undefined) return muted(UNKNOWN);
  return shift(row) === 0
    ? muted('Unchanged')
    : `${shift(row) < 0 ? 'Replays' : 'Skips'} ${count(Math.abs(shift(row)))}`;
}

function summary(rows) {
  const total = (sign) => rows.reduce((sum, row) => sum + Math.max(0, sign * shift(row)), 0);
  return `replays ${plural(total(-1), 'record')} and skips ${count(total(1))}`;
}

/** Creates the view of the form that resets a group after a preview. It takes the topics and the number of members. */
export function resetOffsetsForm(group, onReset, onClose) {
  const inputs = { topic: '', partition: '', to: 'earliest', number: '0', time: inputTime(Date.now() - 3_600_000) };
  const resetting = action();
  /** The latest response. It is shown only while the inputs are those of its request. */
  let result = null;
  const list = table(
    [
      { label: 'Partition', class: 'name', cell: ({ target }) => partitionName(target) },
      { label: 'Effect', class: 'name', cell: effect },
      numberColumn('Old offset', ({ oldOffset }) => oldOffset),
      numberColumn('New offset', ({ error, newOffset }) => (error ? null : newOffset)),
      numberColumn('New lag', ({ error, newOffset, highWatermark }) => (error ? null : highWatermark - newOffset)),
    ],
    12,
  );

  function request() {
    const { topic, partition, to, number, time } = inputs;
    const scope = topic && (partition === '' ? { topics: [topic] } : { partitions: [{ topic, partition }] });
    const values = {
      earliest: true,
      latest: true,
      timestampMs: new Date(time).getTime(),
      offset: number,
      shiftBy: number,
    };
    return { group, ...scope, [to]: values[to] };
  }

  const send = (isPreview) =>
    resetting.run(async () => {
      // After an unknown outcome, a second click must not shift the offsets again.
      result = null;
      const key = JSON.stringify(request());
      const { offsets } = await (isPreview ? read : change)('OffsetService/ResetOffsets', {
        ...request(),
        validateOnly: isPreview,
      });
      result = { key, isPreview, rows: offsets.toSorted((a, b) => !a.error - !b.error) };
      if (isPreview) return null;
      onReset();
      const done = offsets.filter(({ error }) => !error).length;
      if (done < offsets.length) throw new Error(`reset only ${count(done)} of ${plural(offsets.length, 'partition')}`);
      return `Reset ${plural(done, 'partition')}. The group ${summary(offsets)}.`;
    });

  return (topics, members) => {
    const shown = result?.key === JSON.stringify(request()) && result;
    const canApply = shown.isPreview && members === 0 && shown.rows.some(({ error }) => !error);
    return card(
      'Reset offsets',
      button('Close', onClose),
      members > 0 &&
        notice('warn', `The group has ${plural(members, 'member')}. Stop its consumers before you apply a reset.`),
      form(
        'toolbar',
        () => send(true),
        choice('Topic', inputs, 'topic', [['', 'All with offsets'], ...topics.map((topic) => [topic, topic])]),
        inputs.topic && field('Partition', input(inputs, 'partition', { type: 'number', min: 0, placeholder: 'All' })),
        choice('Reset to', inputs, 'to', TARGETS),
        inputs.to === 'timestampMs' &&
          field('Local time', input(inputs, 'time', { type: 'datetime-local', step: 1, required: true })),
        ['offset', 'shiftBy'].includes(inputs.to) &&
          field(
            inputs.to === 'offset' ? 'New offset' : 'Records (negative: back)',
            input(inputs, 'number', { type: 'number', required: true, class: 'wide' }),
          ),
        h('button.primary', { disabled: resetting.isRunning }, 'Preview'),
        button('Apply', () => send(false), { class: 'danger', disabled: !canApply }),
      ),
      outcome(resetting),
      shown.isPreview && notice('info', `Nothing has changed yet. After this reset, the group ${summary(shown.rows)}.`),
      shown && list(shown.rows, empty('No committed offsets')),
    );
  };
}
