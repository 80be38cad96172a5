// Balsa's TypeScript consumer for readers.py, which describes its arguments and output.
import assert from 'node:assert/strict';
import { Consumer } from 'balsa-client';

const text = (bytes: Buffer | null) => bytes?.toString('latin1') ?? null;

await using consumer = new Consumer({ bootstrapServers: process.argv[2], autoOffsetReset: 'earliest' });
for (const { topic, partition, start, end } of JSON.parse(process.argv[3])) {
  await consumer.assign([{ topic, partition }]);
  assert.equal(await consumer.position({ topic, partition }), BigInt(start));
  while ((await consumer.position({ topic, partition })) !== BigInt(end)) {
    for (const { offset, timestamp, key, value, headers } of await consumer.poll(100)) {
      const pairs = headers.map((header) => [header.key, text(header.value)]);
      console.log(JSON.stringify([topic, partition, Number(offset), timestamp, text(key), text(value), pairs]));
    }
  }
}
