import { sleep } from '../api.js';
import { h, redraw } from '../dom.js';
import { count, inputTime } from '../format.js';
import { fillBackward } from '../paging.js';
import { findOffset, ISOLATION_LEVELS, READ_UNCOMMITTED, readBounds, readRange } from '../records.js';
import {
  badge,
  button,
  card,
  checkbox,
  choice,
  empty,
  failure,
  field,
  form,
  input,
  notice,
  spinner,
} from './basics.js';
import { produceForm } from './produce-form.js';
import { recordList } from './record-list.js';

const PAGE_SIZE = 50;
const FOLLOW_INTERVAL_MS = 1_000;
const STARTS = [
  ['newest', 'Newest'],
  ['oldest', 'Oldest'],
  ['offset', 'Offset'],
  ['time', 'Time'],
];

/** Creates the view of one topic's records. It takes the number of partitions. */
export function recordBrowser({ topic, topicId, partition, offset }, signal) {
  const inputs = {
    partition: String(partition),
    start: offset ? 'offset' : 'newest',
    offset: offset ?? '0',
    time: '',
    isolationLevel: READ_UNCOMMITTED,
    follow: false,
  };
  const rows = recordList({ topic, topicId });
  /** What the list shows, which differs from the inputs while the user edits them. */
  let source;
  let page = null;
  let isLoading = false;
  let error = null;
  let producer = null;
  /** Identifies the latest read, so that earlier ones stop. */
  let generation = 0;

  /**
   * Reads a page from `offset` or `timestampMs`, but from at most `last` offsets before the end. Returns null if a later
   * read has started.
   */
  async function read({ offset = 0, timestampMs, last = Infinity }, untilOffset = Infinity, knownBounds) {
    const [own, from] = [generation, source];
    const bounds = knownBounds ?? (await readBounds(from));
    const { logStartOffset, endOffset } = bounds;
    const wanted = timestampMs === undefined ? offset : await findOffset(from, { timestampMs });
    const fromOffset = Math.max(logStartOffset, endOffset - last, wanted < 0 ? endOffset : Math.min(wanted, endOffset));
    const range = await readRange(from, fromOffset, Math.min(untilOffset, endOffset), PAGE_SIZE);
    return own !== generation || signal.aborted ? null : { ...bounds, ...range, fromOffset };
  }

  async function load(start, untilOffset) {
    const own = ++generation;
    const isNewestFirst = inputs.start === 'newest';
    isLoading = true;
    error = null;
    rows.close();
    try {
      let result = await read(start, untilOffset);
      if (result && (start.last || untilOffset)) {
        result = await fillBackward(result, PAGE_SIZE, (offset, until) => read({ offset }, until, result));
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
      await sleep(FOLLOW_INTERVAL_MS);
      if (!inputs.follow || own !== generation || signal.aborted) return;
      if (document.hidden || rows.isOpen()) continue;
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
    if (inputs.start === 'time') inputs.time ||= inputTime(Date.now() - 60_000);
    source = { topic, topicId, partition: Number(inputs.partition), isolationLevel: inputs.isolationLevel };
    const starts = {
      newest: { last: PAGE_SIZE },
      oldest: {},
      offset: { offset: Number(inputs.offset) },
      time: { timestampMs: Math.max(0, new Date(inputs.time).getTime()) },
    };
    load(starts[inputs.start]);
  }

  function seekToNewest(partition = inputs.partition) {
    inputs.partition = String(partition);
    inputs.start = 'newest';
    seek();
  }

  function showPage(start, untilOffset) {
    inputs.follow = false;
    load(start, untilOffset);
  }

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
      choice('Isolation level', inputs, 'isolationLevel', ISOLATION_LEVELS, seek),
      choice('Start at', inputs, 'start', STARTS, seek),
      inputs.start === 'offset' &&
        field('First offset', input(inputs, 'offset', { type: 'number', min: 0, required: true, class: 'wide' })),
      inputs.start === 'time' &&
        field('Local time', input(inputs, 'time', { type: 'datetime-local', step: 1, required: true })),
      h('button', null, inputs.start === 'newest' ? 'Refresh' : 'Seek'),
      checkbox('Follow', inputs, 'follow', () => inputs.follow && seekToNewest()),
    );

  function list() {
    if (!page) return error ? failure(error, seek) : spinner();
    const { records, fromOffset, nextOffset, endOffset, logStartOffset, lastStableOffset, highWatermark } = page;
    return h(
      'div',
      { class: isLoading && 'stale', 'aria-busy': String(isLoading) },
      error && notice('warn', `Retrying: ${error.message}`),
      records.length === 0
        ? noRecords(page)
        : rows.view(page.isNewestFirst ? records.toReversed() : records, { lastStableOffset }),
      h(
        'div.pager',
        null,
        h(
          'span',
          null,
          `Log start ${count(logStartOffset)} · last stable offset ${count(lastStableOffset)} · high watermark ${count(highWatermark)}`,
        ),
        button('Older', () => showPage({ offset: Math.max(0, fromOffset - PAGE_SIZE) }, fromOffset), {
          disabled: fromOffset <= logStartOffset,
        }),
        button('Newer', () => showPage({ offset: nextOffset }), { disabled: nextOffset >= endOffset }),
      ),
    );
  }

  seek();
  return (partitions) => [
    producer?.(partitions),
    card(
      'Records',
      [
        inputs.follow &&
          (rows.isOpen() ? badge('Paused while a record is open', 'neutral') : badge('Following', 'good')),
        !producer &&
          button('Produce a record', () => (producer = produceForm(topic, seekToNewest, () => (producer = null)))),
      ],
      toolbar(partitions),
      list(),
    ),
  ];
}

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
