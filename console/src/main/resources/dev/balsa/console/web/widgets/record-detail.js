import { get, url } from '../api.js';
import { asHexDump, asJson, asText, decode, preview } from '../bytes.js';
import { h, redraw } from '../dom.js';
import { bytes, count } from '../format.js';
import { failure, muted, segments, spinner } from './basics.js';

/** Loads one record and creates its view. */
export function recordDetail(address) {
  let view;

  async function load() {
    view = spinner;
    try {
      view = recordView(await get('record', address), address);
    } catch (error) {
      view = () => failure(error, load);
    }
    redraw();
  }

  load();
  return () => view();
}

function recordView(record, address) {
  const name = `${address.topic}-${address.partition}-${address.offset}.bin`;
  const key = fieldView('Key', decode(record.key), 'None');
  const value = fieldView(
    'Value',
    decode(record.value),
    'None: this record is a tombstone',
    h('a', { href: url('record/value', address), download: name }, 'Download'),
  );
  const headers = record.headers.map((header) =>
    h(
      'div',
      null,
      h('dt', null, preview(decode(header.key))),
      h('dd', null, header.value ? preview(decode(header.value)) : muted('null')),
    ),
  );
  const omitted = record.headerCount - headers.length;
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
        record.producer &&
          muted(`${record.transactional ? 'Transactional' : 'Idempotent'} producer ${record.producer}`),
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
