import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { murmur2, partitionForKey, StickyPartitioner } from '../src/partitioner.js';

test('keys hash as in the table of the client guide', () => {
  const guide = readFileSync(new URL('../../../../docs/guides/grpc.md', import.meta.url), 'utf8');
  const rows = [...guide.matchAll(/^\| [^|]+ \| (?:`([0-9a-f]+)` )?\| (-?\d+) \| (\d+) \| (\d+) \|$/gm)];
  assert.ok(rows.length >= 8);
  for (const [row, hex, ...expected] of rows) {
    const key = Buffer.from(hex ?? '', 'hex');
    assert.deepEqual([murmur2(key), partitionForKey(key, 3), partitionForKey(key, 100)], expected.map(Number), row);
  }
});

test('records without a key fill a batch in each partition in turn', () => {
  const sticky = new StickyPartitioner(100);
  const [first, ...rest] = Array.from({ length: 6 }, () => sticky.next(50, 3));
  assert.deepEqual(
    rest,
    [0, 1, 1, 2, 2].map((step) => (first! + step) % 3),
  );
});
