import { sleep } from '../api.js';
import { h, redraw } from '../dom.js';
import { count, inputTime } from '../format.js';
import { fillBackward } from '../paging.js';
import {
  findOffset,
  ISOLATION_LEVELS,
  READ_UNCOMMITTED,
  readBounds,
  readNewestRecords,
  readRange,
} from '../records.js';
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
import { newestRecords } from './newest-records.js';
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

/**
 * Creates the view of one partition's records, or of the newest records of all partitions if `partition` is null. The
 * view takes the current number of partitions.
 */
export function recordBrowser({ topic, topicId, partition, offset, isReadOnly }, partitionCount, signal) {
  const inputs = {
    partition: partition ?? (offset || partitionCount === 1 ? '0' : ''),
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
  /** Aborts when the user leaves or a later read starts. */
  let current;
  let reading = new AbortController();
  const showsAll = () => source.partition === null;

  /**
   * Reads a page from `offset` or `timestampMs`, but from at most `last` offsets before the end. Returns null if a later
   * read has started.
   */
  async function read({ offset = 0, timestampMs, last = Infinity }, untilOffset = Infinity, knownBounds) {
    const [own, from] = [current, source];
    const bounds = knownBounds ?? (await readBounds(from));
    const { logStartOffset, endOffset } = bounds;
    const wanted = timestampMs === undefined ? offset : await findOffset(from, { timestampMs });
    const fromOffset = Math.max(logStartOffset, endOffset - last, wanted < 0 ? endOffset : Math.min(wanted, endOffset));
    const range = await readRange(from, fromOffset, Math.min(untilOffset, endOffset), PAGE_SIZE);
    return own.aborted ? null : { ...bounds, ...range, fromOffset };
  }

  async function readPage(start, untilOffset) {
    const isNewestFirst = inputs.start === 'newest';
    let result = await read(start, untilOffset);
    if (result && (start.last || untilOffset)) {
      result = await fillBackward(result, PAGE_SIZE, (offset, until) => read({ offset }, until, result));
    }
    return result && { ...result, isNewestFirst };
  }

  /** Appends new records. If they arrive faster than a page per interval, it skips to the newest. */
  async function extendPage() {
    const more = await read({ offset: page?.nextOffset, last: PAGE_SIZE });
    if (!more) return null;
    const kept = more.fromOffset === page?.nextOffset ? page.records : [];
    const records = [...kept, ...more.records].slice(-PAGE_SIZE);
    return { ...more, records, fromOffset: records[0]?.offset ?? more.fromOffset, isNewestFirst: true };
  }

  const readAll = (previous) => readNewestRecords(source, partitionCount, PAGE_SIZE, previous, current);

  async function load(readFirst) {
    reading.abort();
    reading = new AbortController();
    const own = (current = AbortSignal.any([reading.signal, signal]));
    isLoading = true;
    error = null;
    rows.close();
    const result = await readFirst().then(
      (first) => [first, null],
      (caught) => [null, caught],
    );
    if (own.aborted) return;
    [page, error] = result;
    isLoading = false;
    redraw();
    follow(own);
  }

  async function follow(own) {
    for (;;) {
      // Each refresh of all partitions asks every leader for its end offset.
      await sleep(FOLLOW_INTERVAL_MS + (showsAll() ? partitionCount : 0));
      if (!inputs.follow || own.aborted) return;
      if (document.hidden || rows.isOpen()) continue;
      try {
        const extended = await (showsAll() ? readAll(page ?? undefined) : extendPage());
        if (own.aborted || !inputs.follow) return;
        [page, error] = [extended, null];
      } catch (caught) {
        if (!own.aborted) error = caught;
      }
      redraw();
    }
  }

  function seek() {
    const isAll = inputs.partition === '';
    if (isAll) inputs.start = 'newest';
    if (inputs.start !== 'newest') inputs.follow = false;
    if (inputs.start === 'time') inputs.time ||= inputTime(Date.now() - 60_000);
    source = {
      topic,
      topicId,
      partition: isAll ? null : Number(inputs.partition),
      isolationLevel: inputs.isolationLevel,
    };
    const starts = {
      newest: { last: PAGE_SIZE },
      oldest: {},
      offset: { offset: Number(inputs.offset) },
      time: { timestampMs: Math.max(0, new Date(inputs.time).getTime()) },
    };
    load(isAll ? readAll : () => readPage(starts[inputs.start]));
  }

  function seekToNewest(partition = inputs.partition) {
    if (!showsAll()) inputs.partition = String(partition);
    inputs.start = 'newest';
    seek();
  }

  function showPage(start, untilOffset) {
    inputs.follow = false;
    load(() => readPage(start, untilOffset));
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
          placeholder: 'All',
          onChange: () => /^\d*$/.test(inputs.partition) && inputs.partition < partitions && seek(),
        }),
      ),
      choice('Isolation level', inputs, 'isolationLevel', ISOLATION_LEVELS, seek),
      !showsAll() && choice('Start at', inputs, 'start', STARTS, seek),
      inputs.start === 'offset' &&
        field('First offset', input(inputs, 'offset', { type: 'number', min: 0, required: true, class: 'wide' })),
      inputs.start === 'time' &&
        field('Local time', input(inputs, 'time', { type: 'datetime-local', step: 1, required: true })),
      h('button', null, inputs.start === 'newest' ? 'Refresh' : 'Seek'),
      checkbox('Follow', inputs, 'follow', () => inputs.follow && seekToNewest()),
    );

  function list() {
    if (!page) return error ? failure(error, seek) : spinner();
    return h(
      'div',
      { class: isLoading && 'stale', 'aria-busy': String(isLoading) },
      error && notice('warn', `Retrying: ${error.message}`),
      page.unread ? newestRecords(page, rows) : partitionRecords(),
    );
  }

  function partitionRecords() {
    const { records, fromOffset, nextOffset, endOffset, logStartOffset, lastStableOffset, highWatermark } = page;
    return [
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
    ];
  }

  seek();
  const view = (partitions) => [
    producer?.(partitions),
    card(
      'Records',
      [
        inputs.follow &&
          (rows.isOpen() ? badge('Paused while a record is open', 'neutral') : badge('Following', 'good')),
        !producer &&
          !isReadOnly() &&
          button('Produce a record', () => (producer = produceForm(topic, seekToNewest, () => (producer = null)))),
      ],
      toolbar(partitions),
      list(),
    ),
  ];
  return (partitions) => view((partitionCount = partitions));
}

function noRecords({ fromOffset, nextOffset, endOffset, logStartOffset, highWatermark }) {
  if (logStartOffset === highWatermark)
    return empty('This partition is empty', 'Follow it, or choose another partition.');
  if (fromOffset < nextOffset) {
    return empty(
      'No records in this range',
      `Offsets ${count(fromOffset)} to ${count(nextOffset - 1)} hold no readable records.`,
    );
  }
  return empty('No records from here on', endOffset < highWatermark && 'Later records wait for an open transaction.');
}
