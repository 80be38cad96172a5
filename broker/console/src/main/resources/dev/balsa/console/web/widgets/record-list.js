import { preview } from '../bytes.js';
import { h, redraw } from '../dom.js';
import { bytes, dateTime, UNKNOWN } from '../format.js';
import { badge, link, muted } from './basics.js';
import { recordDetail } from './record-detail.js';

/** The characters that stay visible before a highlighted text. */
const CONTEXT = 30;

const tag = (text) => h('span.tag', null, text);

function content(data, highlight) {
  if (data.size === 0) return muted('empty');
  const text = preview(data);
  if (data.text === null) return [tag('hex'), text];
  const found = highlight?.exec(text);
  if (!found) return text;
  const start = Math.max(0, found.index - CONTEXT);
  return [
    start > 0 && '…',
    text.slice(start, found.index),
    h('mark', null, found[0]),
    text.slice(found.index + found[0].length),
  ];
}

/** Creates a table of records, one of which may be open. */
export function recordList({ topic, topicId }) {
  let selected = null;

  function row(record, { showsPartition, lastStableOffset = Infinity, highlight }) {
    const { partition, offset } = record;
    const address = { topic, partition, offset, topicId };
    const isSelected = selected?.partition === partition && selected.offset === offset;
    const toggle = () => {
      selected = isSelected
        ? null
        : { partition, offset, view: recordDetail(address, link('Link to this record', 'record', address)) };
      redraw();
    };
    return [
      h(
        'tr.record',
        { onclick: toggle, class: isSelected && 'selected' },
        showsPartition && h('td.number', null, partition),
        h('td.number', null, h('button', { type: 'button', 'aria-expanded': String(isSelected) }, offset)),
        h('td.muted.optional', null, dateTime(record.timestampMs)),
        h('td.data', null, record.key ? content(record.key, highlight) : muted(UNKNOWN)),
        h('td.data', null, record.value ? content(record.value, highlight) : badge('Tombstone', 'neutral')),
        h(
          'td.number.optional',
          null,
          (record.isUnstable || offset >= lastStableOffset) && tag('unstable'),
          record.hasHeaders && tag('headers'),
        ),
        h('td.number.muted.optional', null, bytes(record.value?.size)),
      ),
      isSelected && h('tr.selected', null, h('td', { colspan: showsPartition ? 7 : 6 }, selected.view())),
    ];
  }

  const header = ({ showsPartition }) =>
    h(
      'tr',
      null,
      showsPartition && h('th.number.partition', null, 'Partition'),
      h('th.number.offset', null, 'Offset'),
      h('th.timestamp.optional', null, 'Timestamp'),
      h('th.key', null, 'Key'),
      h('th', null, 'Value'),
      h('th.attributes.optional', { 'aria-label': 'Attributes' }),
      h('th.number.size.optional', null, 'Size'),
    );

  return {
    isOpen: () => selected !== null,
    close: () => (selected = null),
    /** @param options `showsPartition`, `lastStableOffset`, and `highlight`, a regular expression */
    view: (records, options) =>
      h(
        'div.scroll',
        null,
        h(
          'table.records',
          null,
          h('thead', null, header(options)),
          h(
            'tbody',
            null,
            records.map((record) => row(record, options)),
          ),
        ),
      ),
  };
}
