import { get } from '../api.js';
import { decode, preview } from '../bytes.js';
import { h, redraw } from '../dom.js';
import { bytes, count, dateTime, plural, UNKNOWN } from '../format.js';
import { fillBackward } from '../paging.js';
import {
  badge,
  button,
  card,
  checkbox,
  empty,
  failure,
  field,
  form,
  input,
  muted,
  notice,
  select,
  spinner,
} from './basics.js';
import { produceForm } from './produce-form.js';
import { recordDetail } from './record-detail.js';

const PAGE_SIZE = 50;
const FOLLOW_INTERVAL_MS = 1_000;
/** Bounds the search for a page of records among aborted ones. */
const MAX_REQUESTS = 100;
const STARTS = [
  ['newest', 'Newest'],
  ['oldest', 'Oldest'],
  ['offset', 'Offset'],
  ['time', 'Time'],
];
const ISOLATION_LEVELS = [
  ['read_uncommitted', 'read_uncommitted'],
  ['read_committed', 'read_committed'],
];

/** Creates the view of one topic's records. It takes the number of partitions. */
export function recordBrowser(topic, partition, signal) {
  const inputs = {
    partition: String(partition),
    start: 'newest',
    offset: '0',
    time: '',
    isolation: 'read_uncommitted',
    follow: false,
  };
  /** What the list shows, which differs from the inputs while the user edits them. */
  let source;
  let page = null;
  let isLoading = false;
  let error = null;
  let selected = null;
  let producer = null;
  /** Identifies the latest read, so that earlier ones stop. */
  let generation = 0;

  /** Reads a page, with several requests if records are large. Returns null if a later read has started. */
  async function read(start, untilOffset = Infinity) {
    const own = generation;
    let result = null;
    for (let requests = 0; requests < MAX_REQUESTS; requests++) {
      const from = result ? { offset: result.nextOffset } : start;
      const response = await get('records', { ...source, ...from, limit: PAGE_SIZE - (result?.records.length ?? 0) });
      if (own !== generation || signal.aborted) return null;
      const records = response.records
        .filter(({ offset }) => offset < untilOffset)
        .map((record) => ({ ...record, key: decode(record.key), value: decode(record.value) }));
      untilOffset = Math.min(untilOffset, response.endOffset);
      result = {
        ...response.position,
        fromOffset: result?.fromOffset ?? response.fromOffset,
        nextOffset: Math.min(response.position.nextOffset, untilOffset),
        endOffset: response.endOffset,
        records: [...(result?.records ?? []), ...records],
      };
      if (result.records.length >= PAGE_SIZE || result.nextOffset >= untilOffset) break;
    }
    return result;
  }

  async function load(start, untilOffset) {
    const own = ++generation;
    const isNewestFirst = inputs.start === 'newest';
    isLoading = true;
    error = selected = null;
    try {
      let result = await read(start, untilOffset);
      if (result && (start.last || untilOffset)) {
        result = await fillBackward(result, PAGE_SIZE, (offset, until) => read({ offset }, until));
      }
      if (!result) return;
      page = { ...result, isNewestFirst };
    } catch (caught) {
      if (own !== generation) return;
      page = null;
      error = caught;
    }
    isLoading = false;
    redraw();
    follow(own);
  }

  /** Appends new records. If they arrive faster than a page per interval, it skips to the newest. */
  async function follow(own) {
    for (;;) {
      await new Promise((resolve) => setTimeout(resolve, FOLLOW_INTERVAL_MS));
      if (!inputs.follow || own !== generation || signal.aborted) return;
      if (document.hidden || selected) continue;
      try {
        const more = await read({ offset: page?.nextOffset, last: PAGE_SIZE });
        if (!more || !inputs.follow) return;
        const kept = more.fromOffset === page?.nextOffset ? page.records : [];
        const records = [...kept, ...more.records].slice(-PAGE_SIZE);
        page = { ...more, records, fromOffset: records[0]?.offset ?? more.fromOffset, isNewestFirst: true };
        error = null;
      } catch (caught) {
        if (own === generation) error = caught;
      }
      redraw();
    }
  }

  function seek() {
    if (inputs.start !== 'newest') inputs.follow = false;
    if (inputs.start === 'time')
      inputs.time ||= dateTime(Date.now() - 60_000)
        .slice(0, 19)
        .replace(' ', 'T');
    source = { topic, partition: inputs.partition, isolation: inputs.isolation };
    const starts = {
      newest: { last: PAGE_SIZE },
      oldest: {},
      offset: { offset: inputs.offset },
      time: { timestampMs: Math.max(0, new Date(inputs.time).getTime()) },
    };
    load(starts[inputs.start]);
  }

  function seekToNewest() {
    inputs.start = 'newest';
    seek();
  }

  function turn(start, untilOffset) {
    inputs.follow = false;
    load(start, untilOffset);
  }

  const choice = (label, name, options) =>
    field(
      label,
      select(label, options, inputs[name], (value) => {
        inputs[name] = value;
        seek();
      }),
    );

  const toolbar = (partitions) =>
    form(
      'toolbar',
      seek,
      field(
        `Partition (0–${partitions - 1})`,
        input(inputs, 'partition', {
          type: 'number',
          min: 0,
          max: partitions - 1,
          required: true,
          onChange: () => /^\d+$/.test(inputs.partition) && inputs.partition < partitions && seek(),
        }),
      ),
      choice('Isolation level', 'isolation', ISOLATION_LEVELS),
      choice('Start at', 'start', STARTS),
      inputs.start === 'offset' &&
        field('First offset', input(inputs, 'offset', { type: 'number', min: 0, required: true, class: 'wide' })),
      inputs.start === 'time' &&
        field('Local time', input(inputs, 'time', { type: 'datetime-local', step: 1, required: true })),
      h('button', null, inputs.start === 'newest' ? 'Refresh' : 'Seek'),
      checkbox('Follow', inputs, 'follow', () => inputs.follow && seekToNewest()),
    );

  function row(record) {
    const isSelected = selected?.offset === record.offset;
    const toggle = () => {
      selected = isSelected
        ? null
        : { offset: record.offset, view: recordDetail({ ...source, offset: record.offset }) };
      redraw();
    };
    return [
      h(
        'tr.record',
        { onclick: toggle, class: isSelected && 'selected' },
        h('td.number', null, h('button', { type: 'button', 'aria-expanded': String(isSelected) }, record.offset)),
        h('td.muted', null, dateTime(record.timestampMs)),
        h('td.data', null, record.key ? content(record.key) : muted(UNKNOWN)),
        h('td.data', null, record.value ? content(record.value) : badge('Tombstone', 'neutral')),
        h(
          'td.number',
          null,
          record.transactional && tag(record.offset >= page.lastStableOffset ? 'unstable' : 'transactional'),
          record.headerCount > 0 && tag(plural(record.headerCount, 'header')),
        ),
        h('td.number.muted', null, bytes(record.value?.size)),
      ),
      isSelected && h('tr.selected', null, h('td', { colspan: 6 }, selected.view())),
    ];
  }

  function list() {
    if (!page) return error ? failure(error, seek) : spinner();
    const { records, fromOffset, nextOffset, endOffset, logStartOffset, lastStableOffset, highWatermark } = page;
    return h(
      'div',
      { class: isLoading && 'stale', 'aria-busy': String(isLoading) },
      error && notice('warn', `Retrying: ${error.message}`),
      records.length === 0
        ? noRecords(page)
        : h(
            'div.scroll',
            null,
            h(
              'table.records',
              null,
              h(
                'thead',
                null,
                h(
                  'tr',
                  null,
                  h('th.number', null, 'Offset'),
                  h('th', null, 'Timestamp'),
                  h('th', null, 'Key'),
                  h('th', null, 'Value'),
                  h('th', { 'aria-label': 'Attributes' }),
                  h('th.number', null, 'Size'),
                ),
              ),
              h('tbody', null, (page.isNewestFirst ? records.toReversed() : records).map(row)),
            ),
          ),
      h(
        'div.pager',
        null,
        h(
          'span',
          null,
          `Log start ${count(logStartOffset)} · last stable offset ${count(lastStableOffset)} · high watermark ${count(highWatermark)}`,
        ),
        button('Older', () => turn({ offset: Math.max(0, fromOffset - PAGE_SIZE) }, fromOffset), {
          disabled: fromOffset <= logStartOffset,
        }),
        button('Newer', () => turn({ offset: nextOffset }), { disabled: nextOffset >= endOffset }),
      ),
    );
  }

  seek();
  return (partitions) => [
    producer?.(source.partition),
    card(
      'Records',
      [
        inputs.follow && (selected ? badge('Paused while a record is open', 'neutral') : badge('Following', 'good')),
        !producer &&
          button('Produce a record', () => (producer = produceForm(topic, seekToNewest, () => (producer = null)))),
      ],
      toolbar(partitions),
      list(),
    ),
  ];
}

const tag = (text) => h('span.tag', null, text);

const content = (data) => (data.size === 0 ? muted('empty') : [data.text === null && tag('hex'), preview(data)]);

function noRecords({ fromOffset, nextOffset, endOffset, logStartOffset, highWatermark }) {
  if (logStartOffset === highWatermark)
    return empty('This partition is empty', 'Produce a record, or choose another partition.');
  if (fromOffset < nextOffset) {
    return empty(
      'No records in this range',
      `Offsets ${count(fromOffset)} to ${count(nextOffset - 1)} hold no readable records.`,
    );
  }
  return empty('No records from here on', endOffset < highWatermark && 'Later records wait for an open transaction.');
}
