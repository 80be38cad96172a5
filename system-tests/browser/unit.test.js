// The console's functions that need no browser.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

// Node.js would load the files as CommonJS, since no package.json lies beside them.
const web = new URL('../../broker/console/src/main/resources/dev/balsa/console/web/', import.meta.url);
const load = (name) => {
  const source = readFileSync(new URL(name, web));
  return import(`data:text/javascript;base64,${source.toString('base64')}`);
};
const { asHexDump, asJson, decode, encode, preview } = await load('bytes.js');
const format = await load('format.js');
const { readNewest } = await load('newest.js');
const { fillBackward } = await load('paging.js');
const { mapLayout } = await load('map-layout.js');
const { describeMirror } = await load('mirror-state.js');
const { advance, newSearch, progress } = await load('search.js');
const { formatOption, parseOption } = await load('units.js');

function field(content, shownBytes) {
  const bytes = Buffer.from(content);
  return decode(bytes.subarray(0, shownBytes), bytes.length);
}

test('text cut inside a character is still text', () => {
  assert.equal(preview(field('a€', 3)), 'a…');
});

test('invalid UTF-8 and control bytes are shown as hex', () => {
  assert.equal(preview(field([0x61, 0xff])), '61 ff');
  assert.equal(preview(field([0, 0, 0, 7])), '00 00 00 07');
  assert.match(asHexDump(field('a\n')), /^00000000 {2}61 0a +a\.$/);
});

test('characters that reorder text are made visible', () => {
  assert.equal(preview(field('a\u202eb')), 'a\\u202eb');
});

test('JSON keeps large numbers and strings as they are', () => {
  const json = asJson(field('{"id":9007199254740993,"s":"\\",{","a":[]}'));
  assert.equal(json, '{\n  "id": 9007199254740993,\n  "s": "\\",{",\n  "a": []\n}');
  assert.equal(asJson(field('{broken')), null);
});

test('input is encoded or rejected', () => {
  assert.deepEqual([encode('é', 'text'), encode('00 FF', 'hex'), encode('AP8=\n', 'base64')], ['w6k=', 'AP8=', 'AP8=']);
  assert.throws(() => encode('abc', 'hex', 'key'), /the key must be pairs of hex digits/);
  assert.throws(() => encode('?', 'base64', 'key'), /not valid Base64/);
});

test('an unknown number differs from zero', () => {
  assert.deepEqual([-1, null, 0, 1_234].map(format.count), ['–', '–', '0', '1,234']);
  assert.deepEqual([0, 999, 1_500_000].map(format.bytes), ['0 B', '999 B', '1.5 MB']);
  assert.equal(format.dateTime(9e18), '9000000000000000000');
});

test('a page before a large gap holds the records next to it', async () => {
  const offsets = [...Array(100_000).keys(), 3_000_000, 9_000_000];
  const read = (fromOffset, untilOffset) => {
    const found = offsets.filter((offset) => offset >= fromOffset && offset < untilOffset).slice(0, 5);
    const nextOffset = found.length === 5 ? found[4] + 1 : untilOffset;
    return { records: found.map((offset) => ({ offset })), fromOffset, nextOffset, logStartOffset: 0 };
  };
  const before = async (offset) => {
    const page = await fillBackward(read(offset, offset), 5, read);
    return [page.fromOffset, page.records.map((record) => record.offset)];
  };
  assert.deepEqual(await before(10_000_000), [99_997, [99_997, 99_998, 99_999, 3_000_000, 9_000_000]]);
  assert.deepEqual(await before(2 ** 45), await before(10_000_000));
  assert.deepEqual(await before(2), [0, [0, 1]]);
});

/** A topic whose partitions are `{ records, end, error, recordBytes }`. A search step returns at most 7 records. */
function fakeTopic(partitions) {
  const topic = { steps: 0, searched: new Set() };
  topic.listOffsets = async (numbers, query) =>
    numbers.map((number) => {
      const { records, end = records.length, error } = partitions[number];
      if (query.maxTimestamp) return { timestampMs: Math.max(...records.map(({ timestampMs }) => timestampMs)) };
      return error ? { error } : { offset: query.latest ? end : 0 };
    });
  topic.search = async (ranges) => {
    const response = { matches: [], remaining: [], scannedBytes: 0 };
    for (const range of ranges) {
      const { records, searchError, recordBytes = 1 } = partitions[range.partition];
      const found = records.filter(({ offset }) => offset >= range.startOffset && offset < range.endOffset);
      const taken = searchError ? [] : found.slice(0, 7 - response.matches.length);
      response.matches.push(...taken.map((record) => ({ ...record, partition: range.partition })));
      response.scannedBytes += taken.length * recordBytes;
      const next = found[taken.length];
      if (next) response.remaining.push({ ...range, startOffset: next.offset, error: searchError });
      topic.searched.add(range.partition);
    }
    topic.steps++;
    return response;
  };
  return topic;
}

const log = (...times) => ({ records: times.map((timestampMs, offset) => ({ offset, timestampMs })) });
const times = ({ records }) => records.map(({ timestampMs }) => timestampMs);
const unreadPartitions = ({ unread }) => unread.map(({ partition }) => partition);

test('the newest records are found however they are spread over the partitions', async () => {
  let state = 1;
  const random = (bound) => (state = (state * 48_271) % 2_147_483_647) % bound;
  for (let run = 0; run < 300; run++) {
    const partitions = Array.from({ length: 1 + random(30) }, () => ({ records: [], end: 0 }));
    const topic = fakeTopic(partitions);
    let [now, result] = [0, undefined];
    for (let refresh = 0; refresh < 3; refresh++) {
      const busy = 1 + random(partitions.length);
      for (let i = random(100); i > 0; i--) {
        const partition = partitions[random(busy)];
        partition.records.push({ offset: partition.end, timestampMs: ++now });
        partition.end += random(5) ? 1 : 1 + random(4);
      }
      result = await readNewest(topic, partitions.length, 10, result);
      const expected = Array.from({ length: Math.min(now, 10) }, (_, i) => now - i);
      assert.deepEqual([times(result), result.unread], [expected, []], `run ${run}`);
    }
  }
});

test('of 10,000 partitions, only those with the newest records are read', async () => {
  const partitions = Array.from({ length: 10_000 }, (_, i) => log(0, 1, 2, 3, 4, 10 + ((i * 7) % 10_000)));
  const topic = fakeTopic(partitions);
  const result = await readNewest(topic, 10_000, 3);
  assert.deepEqual(times(result), [10_009, 10_008, 10_007]);
  assert.equal(topic.searched.size, 3);
  const { steps } = topic;
  assert.deepEqual(times(await readNewest(topic, 10_000, 3, result)), times(result));
  assert.equal(topic.steps, steps);
});

test('a partition that could not be read is reported, and read once it is back', async () => {
  const error = { message: 'no leader' };
  const partitions = [log(1), { ...log(2), error }, { ...log(3), searchError: error }];
  const first = await readNewest(fakeTopic(partitions), 3, 5);
  assert.deepEqual([times(first), unreadPartitions(first)], [[1], [1, 2]]);
  const second = await readNewest(fakeTopic([log(1), log(2), log(3)]), 3, 5, first);
  assert.deepEqual([times(second), second.unread], [[3, 2, 1], []]);
});

test('huge records and huge gaps end the read, which says so', async () => {
  const gap = fakeTopic([log(1), { ...log(2), end: 1e9 }]);
  const beforeGap = await readNewest(gap, 2, 50);
  assert.deepEqual([times(beforeGap), unreadPartitions(beforeGap), gap.steps], [[1], [1], 20]);
  const huge = fakeTopic([{ ...log(...Array(100).keys()), recordBytes: 60e6 }]);
  assert.deepEqual([unreadPartitions(await readNewest(huge, 1, 50)), huge.steps], [[0], 1]);
});

test('options survive their conversion to units', () => {
  for (const [option, value, text] of [
    ['retention.ms', '604800000', '7 d'],
    ['retention.ms', '90000', '90 s'],
    ['retention.ms', '-1', 'unlimited'],
    ['retention.ms', '0', '0'],
    ['retention.ms', '9007199254740993', '9007199254740993 ms'],
    ['max.compaction.lag.ms', '9223372036854775807', 'unlimited'],
    ['segment.bytes', '134217728', '128 MiB'],
    ['retention.bytes', '5000000000', '5 GB'],
    ['cleanup.policy', 'compact', 'compact'],
  ]) {
    assert.deepEqual([formatOption(option, value), parseOption(option, text)], [text, value]);
  }
  assert.equal(parseOption('retention.bytes', ' 1.5gib'), '1610612736');
  for (const text of ['', '1M', '7 GB', '-1d']) assert.throws(() => parseOption('retention.ms', text), /such as 30 s/);
});

test('every tile of the map has a place of its own', () => {
  for (const [topics, partitions] of [
    [4, 24],
    [1, 500],
    [24, 2],
  ]) {
    const layout = mapLayout(Array(topics).fill({ name: 'topic', partitions: Array(partitions) }), 340);
    assert.equal(layout.labels.length, topics);
    assert.equal(new Set(layout.tiles.map(({ x, y }) => `${x} ${y}`)).size, topics * partitions);
    assert.ok(layout.tiles.every(({ x, y }) => x + layout.pitch <= 340 && y + layout.pitch <= layout.height));
  }
});

/** Each step matches one of ten offsets. */
function scanOne({ ranges: [{ startOffset } = { startOffset: 0 }] }) {
  const remaining = startOffset < 9 ? [{ partition: 0, startOffset: startOffset + 1, endOffset: 10 }] : [];
  return { matches: [startOffset], remaining, scannedOffsets: 1, scannedBytes: 100 };
}

test('a search continues exactly after a bound, a cancellation and a failure', async () => {
  const search = newSearch({});
  const run = (bounds, step = scanOne, signal = {}) =>
    advance(search, { maxMatches: 100, maxBytes: Infinity, ...bounds }, { step, signal, sleep() {}, onProgress() {} });

  assert.equal(await run({ maxMatches: 2 }), 'matches');
  assert.equal(await run({ maxBytes: 300 }), 'bytes');
  assert.deepEqual([progress(search, 1), progress({ ...search, ranges: [...search.ranges, {}] }, 2)], [0.5, 0.25]);

  const cancellation = new AbortController();
  const late = (request) => cancellation.abort() ?? scanOne(request);
  assert.equal(await run({}, late, cancellation.signal), 'cancelled');
  assert.equal(search.matches.length, 5);

  const error = { message: 'no leader', retryAfterMs: 0 };
  const leaderless = ({ ranges }) => ({
    matches: [],
    remaining: [{ ...ranges[0], error }],
    scannedOffsets: 0,
    scannedBytes: 0,
  });
  await assert.rejects(run({}, leaderless), /partition 0 could not be searched: no leader/);

  assert.equal(await run({}), 'complete');
  assert.deepEqual(search.matches, [...Array(10).keys()]);
});

test('a mirror counts as copying only by a recent report on all of its partitions', () => {
  const reported = (state) => ({ state: `MIRROR_STATE_${state}`, endOffset: 4, sourceEndOffset: 7, detail: '' });
  function summary(states, { reportAgeMs = 0, promotedAtMs = 0, warning = '', divergence = '' } = {}) {
    const link = { source: {}, divergence, promotedAtMs, promotedEndOffsets: [] };
    const report = states && { partitions: states.map(reported), warning };
    const { state, lag } = describeMirror({ partitions: 2, link, report, reportAgeMs });
    return [state, lag];
  }
  const old = { reportAgeMs: 31_000 };
  assert.deepEqual(summary(['COPYING', 'COPYING']), ['COPYING', 6]);
  assert.deepEqual(summary(['COPYING', 'COPYING'], { warning: 'a group' }), ['INCOMPLETE', 6]);
  assert.deepEqual(summary(['COPYING', 'WAITING'], { divergence: 'offset 3' }), ['DIVERGED', 6]);
  assert.deepEqual(summary(['COPYING']), ['UNKNOWN', null]);
  assert.deepEqual(summary(undefined, old), ['NOT_RUNNING', null]);
  assert.deepEqual(summary(['COPYING', 'WAITING'], old), ['NOT_RUNNING', 6]);
  assert.deepEqual(summary(['COPYING', 'STOPPED'], old), ['STOPPED', 6]);
  assert.deepEqual(summary(['COPYING', 'STOPPED'], { ...old, promotedAtMs: 1 }), ['PROMOTED', null]);
  assert.deepEqual(summary(['COPYING', 'SOURCE_WRITTEN'], { promotedAtMs: 1 }), ['SOURCE_WRITTEN', null]);
});
