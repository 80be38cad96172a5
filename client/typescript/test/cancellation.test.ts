import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { FetchService } from '../src/gen/balsa/v1/fetch_pb.js';
import { MetadataService } from '../src/gen/balsa/v1/metadata_pb.js';
import { OffsetService } from '../src/gen/balsa/v1/offset_pb.js';
import { ProduceService } from '../src/gen/balsa/v1/produce_pb.js';
import { TopicService } from '../src/gen/balsa/v1/topic_pb.js';
import { Admin } from '../src/index.js';
import { cancel, Fixture, hold, latch, NO_EFFECT, numbered, read, UNKNOWN } from './support.js';

const { produce } = ProduceService.method;
const { getMetadata } = MetadataService.method;

test('calls that wait for a broker are cancelled, and leave nothing that keeps the process alive', async (t) => {
  const program = fileURLToPath(new URL('unreachable.js', import.meta.url));
  await promisify(execFile)(process.execPath, [program], { signal: t.signal });
});

test('calls share one listener, and remove it when they complete', async (t) => {
  const fixture = await Fixture.start(t);
  const [producer, consumer] = [fixture.producer(), fixture.consumer()];
  const { signal } = new AbortController();
  const sent = numbered(100).map((value) => producer.send({ ...fixture.first, value }, { signal }));
  assert.equal(getEventListeners(signal, 'abort').length, 1);
  await Promise.all([...sent, producer.flush({ signal })]);
  await assert.rejects(fixture.admin.createTopic(fixture.topic, { signal }), { reason: 'TOPIC_EXISTS' });
  await consumer.subscribe([fixture.topic], { signal });
  for await (const { offset } of consumer.records({ signal })) if (offset === 99n) break;
  await consumer.commit({ signal });
  await Promise.all([producer.close({ signal }), consumer.close({ signal })]);
  assert.deepEqual(getEventListeners(signal, 'abort'), []);
  assert.deepEqual(await fixture.committed(), [100n]);
});

test('a cancelled record leaves its batch and frees its space, and an accepted one stays', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = fixture.producer({ lingerMs: 100_000, bufferBytes: 1_000 });
  const large = (letter: string) => ({ ...fixture.first, value: letter.repeat(600) });
  const controller = new AbortController();
  await producer.enqueue({ ...fixture.first, value: 'a' }, { signal: controller.signal });
  controller.abort();
  await cancel((options) => producer.send(large('x'), options), setImmediate(), NO_EFFECT);
  await producer.enqueue(large('b'));

  const request = hold(fixture, produce);
  const blocked = latch();
  const first = cancel((options) => producer.enqueue(large('y'), options), blocked.opened, NO_EFFECT);
  await cancel((options) => producer.send(large('z'), options), request.reached, NO_EFFECT);
  blocked.open();
  await first;
  await cancel((options) => producer.flush(options), setImmediate(), UNKNOWN);
  await cancel((options) => producer.close(options), setImmediate(), UNKNOWN);
  request.release();
  await producer.close();
  assert.deepEqual(await fixture.log(), ['a', large('b').value]);
});

test('a record in flight has an unknown outcome, and its batch is written once', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = fixture.producer({ lingerMs: 100_000 });
  const request = hold(fixture, produce);
  const cancelled = cancel(
    (options) => producer.send({ ...fixture.first, value: 'a' }, options),
    request.reached,
    UNKNOWN,
  );
  await producer.enqueue({ ...fixture.first, value: 'b' });
  await Promise.all([cancelled.finally(request.release), producer.flush()]);
  assert.deepEqual(await fixture.log(), ['a', 'b']);
});

test('an admin change has an unknown outcome only once it is sent', async (t) => {
  const fixture = await Fixture.start(t);
  await using admin = new Admin(fixture.options);
  await cancel((options) => admin.deleteTopic(fixture.topic, options), hold(fixture, getMetadata).reached, NO_EFFECT);
  const response = hold(fixture, TopicService.method.deleteTopic, 'response');
  await cancel((options) => admin.deleteTopic(fixture.topic, options), response.reached, UNKNOWN);
});

test('a cancelled poll, lookup or change of the assignment loses no records', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(numbered(3));
  const consumer = fixture.consumer();
  await consumer.assign([fixture.first]);
  const lookup = hold(fixture, OffsetService.method.fetchOffsets);
  await cancel((options) => consumer.position(fixture.first, options), lookup.reached, NO_EFFECT);
  const response = hold(fixture, FetchService.method.fetch, 'response');
  lookup.release();
  await cancel((options) => consumer.poll(Infinity, options), response.reached, NO_EFFECT);
  await cancel((options) => consumer.subscribe(['other'], options), Promise.resolve(), NO_EFFECT);
  await assert.rejects(consumer.unsubscribe({ signal: AbortSignal.abort() }), NO_EFFECT);
  response.release();
  assert.deepEqual(await read(consumer, 3), numbered(3));
});

test('the record or batch during which the signal aborts is not committed', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(numbered(10));
  const controller = new AbortController();
  const { signal } = controller;
  await assert.rejects(
    async () => {
      await using consumer = fixture.consumer({ autoCommitIntervalMs: 1 });
      await consumer.subscribe([fixture.topic]);
      for await (const { offset } of consumer.records({ signal })) if (offset === 4n) controller.abort();
    },
    { reason: 'CANCELLED' },
  );
  assert.deepEqual(await fixture.committed(), [4n]);
  {
    await using consumer = fixture.consumer();
    await consumer.subscribe([fixture.topic], { onRevoked: () => consumer.commit() });
    assert.equal((await read(consumer, 1))[0], '4');
    await assert.rejects(consumer.poll(0, { signal }), NO_EFFECT);
    await assert.rejects(consumer.commit({ signal }), NO_EFFECT);
  }
  assert.deepEqual(await fixture.committed(), [4n]);
  assert.equal((await fixture.admin.describeGroup(fixture.topic)).state, 'empty');
});

test('a rebalance outlives a cancelled poll, and the next poll reports its failure', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(['v']);
  const consumer = fixture.consumer();
  const [entered, resumed, revoking, closed] = [latch(), latch(), latch(), latch()];
  await consumer.subscribe([fixture.topic], {
    async onAssigned() {
      entered.open();
      await resumed.opened;
      throw new Error('cannot load');
    },
    async onRevoked() {
      revoking.open();
      await closed.opened;
    },
  });
  try {
    await cancel((options) => consumer.poll(Infinity, options), entered.opened, NO_EFFECT).finally(resumed.open);
    await assert.rejects(consumer.poll(Infinity), /cannot load/);
    assert.deepEqual(await read(consumer, 1), ['v']);
    await cancel((options) => consumer.close(options), revoking.opened, UNKNOWN);
  } finally {
    closed.open();
  }
});

test('a cancelled commit is either dropped or completes before the next', async (t) => {
  const fixture = await Fixture.start(t);
  const consumer = fixture.consumer({ autoCommit: false, requestTimeoutMs: 60_000 });
  const [reached, released] = [latch(), latch()];
  const applied = new Set<bigint>();
  fixture.intercept(OffsetService.method.commitOffsets, async ({ offsets }, forward) => {
    reached.open();
    await released.opened;
    return forward().finally(() => applied.add(offsets[0]!.offset));
  });
  const at = (offset: bigint) => [{ ...fixture.first, offset }];
  await cancel((options) => consumer.commit(at(1n), options), reached.opened, UNKNOWN);
  await cancel((options) => consumer.commit(at(2n), options), setImmediate(), NO_EFFECT);
  released.open();
  await consumer.commit(at(3n));
  assert.deepEqual([...applied], [1n, 3n]);
});
