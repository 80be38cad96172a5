import { asHexDump, asJson, asText, decode, fromBase64, preview, reveal } from '../bytes.js';
import { h, redraw } from '../dom.js';
import { bytes, count, dateTime } from '../format.js';
import { readRecord } from '../records.js';
import { button, failure, muted, segments, spinner } from './basics.js';

const MAX_FIELD_BYTES = 256 << 10;
const MAX_HEADER_BYTES = 2 << 10;
const MAX_HEADERS = 200;

function prefix(base64, maxBytes) {
  const whole = fromBase64(base64);
  return decode(whole.subarray(0, maxBytes), whole.length);
}

function save(base64, download) {
  const href = URL.createObjectURL(new Blob([fromBase64(base64)], { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download }).click();
  URL.revokeObjectURL(href);
}

/** Loads one record and creates its view. */
export function recordDetail(address, permalink) {
  let view;

  async function load() {
    view = spinner;
    try {
      view = recordView(await readRecord(address), address, permalink);
    } catch (error) {
      view = () => failure(error, load);
    }
    redraw();
  }

  load();
  return () => view();
}

function recordView(record, address, permalink) {
  const name = `${address.topic}-${address.partition}-${address.offset}.bin`;
  const key = fieldView('Key', record.hasKey && prefix(record.key, MAX_FIELD_BYTES), 'None');
  const value = fieldView(
    'Value',
    !record.nullValue && prefix(record.value, MAX_FIELD_BYTES),
    'None: this record is a tombstone',
    button('Download', () => save(record.value, name), { class: 'plain' }),
  );
  const headers = record.headers
    .slice(0, MAX_HEADERS)
    .map((header) =>
      h(
        'div',
        null,
        h('dt', null, reveal(header.key.slice(0, MAX_HEADER_BYTES))),
        h('dd', null, header.nullValue ? muted('null') : preview(prefix(header.value, MAX_HEADER_BYTES))),
      ),
    );
  const omitted = record.headers.length - headers.length;
  const { producer } = record;
  return () =>
    h(
      'div.record-detail',
      null,
      value(),
      h(
        'div.stack',
        null,
        key(),
        h(
          'section',
          null,
          h('header', null, h('h3', null, 'Headers'), omitted > 0 && muted(`${count(omitted)} more are not shown`)),
          headers.length ? h('dl.headers', null, headers) : muted('None'),
        ),
      ),
      h(
        'footer.controls',
        null,
        permalink,
        muted(`Timestamp ${dateTime(record.timestampMs)}`),
        producer &&
          muted(
            `${producer.isTransactional ? 'Transactional' : 'Idempotent'} producer ${producer.id}, epoch ${producer.epoch}`,
          ),
      ),
    );
}

function fieldView(title, data, whenNull, download) {
  if (!data) return () => h('section', null, h('header', null, h('h3', null, title)), muted(whenNull));
  const json = asJson(data);
  const formats = { ...(json && { JSON: () => json }), Text: asText, Hex: asHexDump };
  let format;
  let text;
  const show = (name) => {
    format = name;
    text = formats[name](data);
  };
  show(json ? 'JSON' : data.text === null ? 'Hex' : 'Text');
  return () =>
    h(
      'section',
      { 'aria-label': title },
      h(
        'header',
        null,
        h('h3', null, title),
        muted(data.isTruncated ? `first ${bytes(data.bytes.length)} of ${bytes(data.size)}` : bytes(data.size)),
        h(
          'div.controls',
          null,
          download,
          segments(
            `${title} format`,
            Object.keys(formats).map((name) => [name, name]),
            format,
            show,
          ),
        ),
      ),
      h('pre', { tabindex: 0, class: format === 'Hex' && 'dump' }, text),
    );
}
