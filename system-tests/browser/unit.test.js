// The console's functions that need no browser.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

// Node.js would load the files as CommonJS, since no package.json lies beside them.
const web = new URL('../../console/src/main/resources/dev/balsa/console/web/', import.meta.url);
const load = (name) => {
  const source = readFileSync(new URL(name, web));
  return import(`data:text/javascript;base64,${source.toString('base64')}`);
};
const { asHexDump, asJson, decode, encode, preview } = await load('bytes.js');
const format = await load('format.js');
const { fillBackward } = await load('paging.js');

function field(content, shownBytes) {
  const bytes = Buffer.from(content);
  return decode({ size: bytes.length, bytes: bytes.subarray(0, shownBytes).toString('base64') });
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
  assert.deepEqual(await before(2), [0, [0, 1]]);
});
