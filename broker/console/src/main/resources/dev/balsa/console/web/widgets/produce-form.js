import { action } from '../api.js';
import { encode, ENCODINGS } from '../bytes.js';
import { h } from '../dom.js';
import { writeRecord } from '../records.js';
import { button, card, checkbox, field, form, input, outcome, select } from './basics.js';

/** Creates the view of a form that writes one record. It takes the number of partitions. */
export function produceForm(topic, onWritten, onClose) {
  const inputs = { key: '', partition: '', value: '', headers: '', encoding: 'text', isTombstone: false };
  const sending = action();

  function header(line) {
    const [key, ...value] = line.split('=');
    return { key, value: encode(value.join('='), 'text'), nullValue: value.length === 0 };
  }

  const send = () =>
    sending.run(async () => {
      const { partition, offset } = await writeRecord(topic, inputs.partition || -1, {
        key: encode(inputs.key, inputs.encoding, 'key'),
        hasKey: inputs.key !== '',
        value: inputs.isTombstone ? '' : encode(inputs.value, inputs.encoding, 'value'),
        nullValue: inputs.isTombstone,
        headers: inputs.headers.split('\n').filter(Boolean).map(header),
      });
      onWritten(partition);
      return `Wrote offset ${offset} of partition ${partition}.`;
    });

  return (partitions) =>
    card(
      'Produce a record',
      button('Close', onClose),
      form(
        'produce',
        send,
        field('Value', input(inputs, 'value', { tag: 'textarea', rows: 5, disabled: inputs.isTombstone })),
        h(
          'div.stack',
          null,
          h(
            'div.controls',
            null,
            field('Key', input(inputs, 'key', { placeholder: 'None' }), 'grow'),
            field(
              'Partition',
              input(inputs, 'partition', {
                type: 'number',
                min: 0,
                max: partitions - 1,
                placeholder: inputs.key ? 'By key' : 'Any',
              }),
            ),
          ),
          field(
            'Headers',
            input(inputs, 'headers', { tag: 'textarea', rows: 2, placeholder: 'name=value, one per line' }),
          ),
        ),
        h(
          'div.controls',
          null,
          h('button.primary', { disabled: sending.isRunning }, 'Write'),
          select('Encoding of key and value', ENCODINGS, inputs.encoding, (value) => (inputs.encoding = value)),
          checkbox('Tombstone', inputs, 'isTombstone'),
        ),
      ),
      outcome(sending),
    );
}
