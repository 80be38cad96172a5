import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProduceService } from '../src/gen/balsa/v1/produce_pb.js';
import { Producer } from '../src/index.js';
import { CONNECTION_LOST, Fixture, latch, numbered } from './support.js';

const { produce } = ProduceService.method;

test('lost requests and responses cause no duplicates and no reordering', async (t) => {
  const fixture = await Fixture.start(t);
  let attempts = 0;
  fixture.intercept(produce, async (_, forward) => {
    const step = attempts++ % 3;
    if (step === 1) await forward();
    if (step < 2) throw CONNECTION_LOST;
    return forward();
  });
  const producer = fixture.producer({ batchBytes: 1_000 });
  const values = numbered(100);
  const results = await Promise.all(values.map((value) => producer.send({ ...fixture.first, value })));
  assert.deepEqual(
    results.map(({ offset }) => String(offset)),
    values,
  );
  assert.deepEqual(await fixture.log(), values);
  assert.ok(attempts < values.length, 'records share batches');
});

test('an abandoned batch has an unknown outcome and cannot land after later records', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = fixture.producer({ deliveryTimeoutMs: 5_000 });
  await producer.send({ ...fixture.first, value: 'before' });
  let delayed: (() => Promise<unknown>) | undefined;
  fixture.intercept(produce, async (_, forward) => {
    // Later attempts fail definitely, which must not hide the first one.
    if (delayed)
      return {
        results: [{ outcome: { case: 'error' as const, value: { reason: 'NO_LEADER', definitelyNotWritten: true } } }],
      };
    delayed = forward;
    throw CONNECTION_LOST;
  });
  await assert.rejects(producer.send({ ...fixture.first, value: 'abandoned' }), {
    reason: 'TIMEOUT',
    definitelyNotWritten: false,
  });
  fixture.intercept(produce);
  await producer.send({ ...fixture.first, value: 'after' });
  assert.match(
    JSON.stringify(await delayed!(), (_, value) => (typeof value === 'bigint' ? '' : value)),
    /PRODUCER_FENCED/,
  );
  assert.deepEqual(await fixture.log(), ['before', 'after']);
});

test('without idempotence, an unknown outcome is not retried', async (t) => {
  const fixture = await Fixture.start(t);
  let attempts = 0;
  fixture.intercept(produce, (_, forward) => (attempts++ === 0 ? Promise.reject(CONNECTION_LOST) : forward()));
  const sent = fixture.producer({ acks: 'leader' }).send({ ...fixture.first, value: 'once' });
  await assert.rejects(sent, { reason: 'NETWORK', definitelyNotWritten: false });
});

test('an unreachable cluster is a definite failure', async () => {
  const producer = new Producer({ bootstrapServers: '127.0.0.1:1', maxBlockMs: 200 });
  await assert.rejects(producer.send({ topic: 't', value: 'v' }), {
    reason: 'TIMEOUT',
    definitelyNotWritten: true,
    message: /No broker/,
  });
  await producer.close();
});

test('a full buffer blocks until there is space or maxBlockMs has passed', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = fixture.producer({ bufferBytes: 1_000, maxBlockMs: 4_000, lingerMs: 60_000 });
  const response = latch();
  fixture.intercept(produce, (_, forward) => response.opened.then(forward));
  const enqueue = (letter: string) => producer.enqueue({ ...fixture.first, value: letter.repeat(600) });
  await enqueue('a');
  await assert.rejects(enqueue('b'), { reason: 'BUFFER_FULL', definitelyNotWritten: true });
  response.open();
  await Promise.all([enqueue('c'), producer.enqueue({ ...fixture.first, value: 'd' })]);
  await producer.close();
  assert.deepEqual(
    (await fixture.log()).map((value) => value[0]),
    ['a', 'c', 'd'],
  );
});

test('an oversized record fails alone, and flush reports it once', async (t) => {
  const fixture = await Fixture.start(t, { configs: { 'max.message.bytes': '2000' } });
  const producer = fixture.producer({ lingerMs: 60_000 });
  for (const value of ['a', 'b', 'x'.repeat(5_000), 'c']) await producer.enqueue({ ...fixture.first, value });
  await assert.rejects(producer.flush(), { reason: 'RECORD_TOO_LARGE', definitelyNotWritten: true });
  await producer.flush();
  assert.deepEqual(await fixture.log(), ['a', 'b', 'c']);
});

test('close with a timeout tells records in flight from queued ones', async (t) => {
  const fixture = await Fixture.start(t);
  const received = latch();
  fixture.intercept(produce, () => new Promise(() => received.open()));
  const producer = fixture.producer({ batchBytes: 1 });
  const outcomes = [false, true].map((definitelyNotWritten) =>
    assert.rejects(producer.send({ ...fixture.first, value: 'v' }), { reason: 'CLOSED', definitelyNotWritten }),
  );
  await received.opened;
  await producer.close(0);
  await Promise.all(outcomes);
  await assert.rejects(producer.send({ ...fixture.first, value: 'v' }), { reason: 'CLOSED' });
});

test('the caller may reuse its buffer, and a throwing callback affects no other record', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = fixture.producer({ deliveryTimeoutMs: Infinity, maxBlockMs: Number.MAX_SAFE_INTEGER });
  const value = Buffer.from('a');
  const enqueued = producer.enqueue({ ...fixture.first, value }, () => assert.fail('from the callback'));
  value.write('b');
  await Promise.all([enqueued, producer.send({ ...fixture.first, value })]);
  assert.deepEqual(await fixture.log(), ['a', 'b']);
  assert.match(fixture.warnings[0]!.message, /from the callback/);
});

test('a producer continues in a recreated topic', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = fixture.producer();
  await producer.send({ ...fixture.first, value: 'old' });
  await fixture.admin.deleteTopic(fixture.topic);
  await fixture.admin.createTopic(fixture.topic);
  await producer.send({ ...fixture.first, value: 'new' });
  assert.deepEqual(await fixture.log(), ['new']);
});

test('disposal flushes, and reports a failed record', async (t) => {
  const fixture = await Fixture.start(t, { configs: { 'max.message.bytes': '2000' } });
  await assert.rejects(
    async () => {
      await using producer = fixture.producer({ lingerMs: 60_000 });
      for (const value of ['a', 'x'.repeat(5_000)]) await producer.enqueue({ ...fixture.first, value });
    },
    { reason: 'RECORD_TOO_LARGE' },
  );
  assert.deepEqual(await fixture.log(), ['a']);
});
