import { action, post } from '../api.js';
import { encode } from '../bytes.js';
import { h } from '../dom.js';
import { button, card, checkbox, field, form, input, outcome, select } from './basics.js';

const ENCODINGS = [
  ['text', 'Text (UTF-8)'],
  ['hex', 'Hex'],
  ['base64', 'Base64'],
];

/** Creates the view of a form that writes one record. It takes the partition. */
export function produceForm(topic, onWritten, onClose) {
  const inputs = { key: '', value: '', headers: '', encoding: 'text', isTombstone: false };
  const sending = action();

  function header(line) {
    const [key, ...value] = line.split('=');
    return { key, value: value.length ? encode(value.join('='), 'text') : null };
  }

  const send = (partition) =>
    sending.run(async () => {
      const { offset } = await post(
        'produce',
        { topic, partition },
        {
          key: inputs.key === '' ? null : encode(inputs.key, inputs.encoding, 'key'),
          value: inputs.isTombstone ? null : encode(inputs.value, inputs.encoding, 'value'),
          headers: inputs.headers.split('\n').filter(Boolean).map(header),
        },
      );
      onWritten();
      return `Wrote offset ${offset} of partition ${partition}.`;
    });

  return (partition) =>
    card(
      'Produce a record',
      button('Close', onClose),
      form(
        'produce',
        () => send(partition),
        field('Value', input(inputs, 'value', { tag: 'textarea', rows: 5, disabled: inputs.isTombstone })),
        h(
          'div.stack',
          null,
          field('Key (does not choose the partition)', input(inputs, 'key', { placeholder: 'None' })),
          field(
            'Headers',
            input(inputs, 'headers', { tag: 'textarea', rows: 2, placeholder: 'name=value, one per line' }),
          ),
        ),
        h(
          'div.controls',
          null,
          h('button.primary', { disabled: sending.isRunning }, `Write to partition ${partition}`),
          select('Encoding of key and value', ENCODINGS, inputs.encoding, (value) => (inputs.encoding = value)),
          checkbox('Tombstone', inputs, 'isTombstone'),
        ),
      ),
      outcome(sending),
    );
}
