import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DescMethodUnary } from '@bufbuild/protobuf';
import { OffsetService } from '../src/gen/balsa/v1/offset_pb.js';
import { ProduceService } from '../src/gen/balsa/v1/produce_pb.js';
import { TransactionService } from '../src/gen/balsa/v1/transaction_pb.js';
import { Producer, type Cancellable } from '../src/index.js';
import { cancel, CONNECTION_LOST, Fixture, hold, NO_EFFECT, read, UNKNOWN } from './support.js';

async function initialized(fixture: Fixture, options = {}): Promise<Producer> {
  const producer = fixture.producer({ transactionalId: fixture.topic, ...options });
  await producer.initTransactions();
  return producer;
}

async function visible(fixture: Fixture, count: number): Promise<string[]> {
  const consumer = fixture.consumer({ groupId: undefined, isolationLevel: 'read_committed' });
  await consumer.assign([fixture.first]);
  return read(consumer, count);
}

test('a callback that throws aborts its transaction', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = await initialized(fixture);
  const failing = async () => {
    await producer.send({ ...fixture.first, value: 'sent' });
    await producer.enqueue({ ...fixture.first, value: 'buffered' });
    throw new SyntaxError('bad input');
  };
  await assert.rejects(producer.transaction(failing), SyntaxError);
  await producer.transaction(() => producer.enqueue({ ...fixture.first, value: 'kept' }));
  assert.deepEqual(await visible(fixture, 1), ['kept']);
});

test('a failed record that the caller does not await prevents the commit', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = await initialized(fixture);
  const careless = () => void producer.enqueue({ topic: fixture.topic, partition: 7, value: '' }).catch(() => {});
  await assert.rejects(producer.transaction(careless), { reason: 'UNKNOWN_PARTITION', abortable: true });
});

test('a commit with an unknown outcome can only be repeated', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = await initialized(fixture, { apiTimeoutMs: 10_000 });
  fixture.intercept(TransactionService.method.endTransaction, async (_, forward) => {
    await forward();
    throw CONNECTION_LOST;
  });
  await assert.rejects(
    producer.transaction(() => producer.enqueue({ ...fixture.first, value: 'first' })),
    { reason: 'TIMEOUT', definitelyNotWritten: false, abortable: false, fatal: false },
  );
  await assert.rejects(producer.abortTransaction(), { reason: 'ILLEGAL_STATE' });
  fixture.intercept(TransactionService.method.endTransaction);
  await producer.commitTransaction();
  await producer.transaction(() => producer.enqueue({ ...fixture.first, value: 'second' }));
  assert.deepEqual(await visible(fixture, 2), ['first', 'second']);
});

test('a delayed offset commit does not rewind its transaction', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(['0', '1', '2']);
  const producer = await initialized(fixture);
  const requests: (() => Promise<unknown>)[] = [];
  fixture.intercept(OffsetService.method.commitOffsets, (_, forward) => {
    requests.push(forward);
    return forward();
  });
  await producer.transaction(async () => {
    for (const offset of [1n, 2n]) {
      await producer.sendOffsets({ groupId: fixture.topic, offsets: [{ ...fixture.first, offset }] });
    }
    await requests[0]!().catch(() => {});
  });
  const consumer = fixture.consumer();
  await consumer.assign([fixture.first]);
  assert.equal(await consumer.position(fixture.first), 2n);
});

test('conflicting options are rejected', async (t) => {
  const fixture = await Fixture.start(t);
  assert.throws(() => new Producer({ ...fixture.options, transactionalId: 'id', acks: 'leader' }), RangeError);
  assert.throws(() => fixture.consumer().groupOffsets(), /autoCommit/);
  await assert.rejects(fixture.producer().initTransactions(), { reason: 'ILLEGAL_STATE' });
});

test('disposal aborts an unfinished transaction, and leaves a later one alone', async (t) => {
  const fixture = await Fixture.start(t);
  {
    await using abandoned = await initialized(fixture);
    abandoned.beginTransaction();
    await abandoned.send({ ...fixture.first, value: 'producer disposed' });
  }
  assert.notEqual((await fixture.admin.describeTransaction(fixture.topic)).state, 'ONGOING');
  const producer = await initialized(fixture);
  {
    await using _ = producer.beginTransaction();
    await producer.send({ ...fixture.first, value: 'not committed' });
  }
  {
    await using transaction = producer.beginTransaction();
    await producer.enqueue({ ...fixture.first, value: 'first' });
    await transaction.commit();
    producer.beginTransaction();
    await producer.enqueue({ ...fixture.first, value: 'second' });
    await assert.rejects(transaction.commit(), { reason: 'ILLEGAL_STATE' });
  }
  await producer.commitTransaction();
  assert.deepEqual(await visible(fixture, 2), ['first', 'second']);
});

test('a cancellation before the commit is sent leaves only the abort', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = await initialized(fixture);
  const record = { ...fixture.first, value: 'cancelled' };
  const offsets = { groupId: fixture.topic, offsets: [{ ...fixture.first, offset: 1n }] };
  const abortable = { reason: 'CANCELLED', abortable: true };
  const calls: [DescMethodUnary, (options: Cancellable) => Promise<unknown>][] = [
    [ProduceService.method.produce, (options) => producer.send(record, options)],
    [OffsetService.method.commitOffsets, (options) => producer.sendOffsets(offsets, options)],
    [
      ProduceService.method.produce,
      (options) => producer.enqueue(record).then(() => producer.commitTransaction(options)),
    ],
  ];
  for (const [method, call] of calls) {
    await using transaction = producer.beginTransaction();
    const response = hold(fixture, method, 'response');
    await cancel(call, response.reached, abortable).finally(response.release);
    await assert.rejects(transaction.commit(), abortable);
  }
  const controller = new AbortController();
  const interrupted = () => producer.send(record).then(() => controller.abort());
  await assert.rejects(producer.transaction(interrupted, { signal: controller.signal }), {
    ...abortable,
    ...NO_EFFECT,
  });
  await producer.transaction(() => producer.enqueue({ ...fixture.first, value: 'kept' }));
  assert.deepEqual(await visible(fixture, 1), ['kept']);
  assert.deepEqual(await fixture.committed(), []);
});

test('a commit or abort that is cancelled in flight can be repeated, also after disposal', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = await initialized(fixture);
  const unknown = { ...UNKNOWN, abortable: false, fatal: false };
  for (const end of ['abort', 'commit'] as const) {
    await using transaction = producer.beginTransaction();
    await producer.send({ ...fixture.first, value: end });
    await cancel(
      transaction[end],
      hold(fixture, TransactionService.method.endTransaction, 'response').reached,
      unknown,
    );
  }
  await assert.rejects(producer.commitTransaction({ signal: AbortSignal.abort() }), unknown);
  await producer.commitTransaction();
  assert.deepEqual(await visible(fixture, 1), ['commit']);
});
