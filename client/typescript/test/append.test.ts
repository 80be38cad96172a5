import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProduceService } from '../src/gen/balsa/v1/produce_pb.js';
import { EndOffsetMismatchError } from '../src/index.js';
import { cancel, CONNECTION_LOST, Fixture, hold, NO_EFFECT, numbered, UNKNOWN } from './support.js';

const { produce } = ProduceService.method;

const records = (...values: string[]) => values.map((value) => ({ value }));

/** Loses the response to the next successful write, after running an action. */
function loseResponse(fixture: Fixture, meanwhile: () => Promise<unknown>): void {
  fixture.intercept(produce, async (_, forward) => {
    const response = await forward();
    if (response.results[0]?.outcome.case !== 'appended') return response;
    fixture.intercept(produce);
    await meanwhile();
    throw CONNECTION_LOST;
  });
}

test('one of several racing writers succeeds, and the others learn the end offset', async (t) => {
  const fixture = await Fixture.start(t);
  const outcomes = await Promise.allSettled(
    numbered(4).map((name) => fixture.producer().append(fixture.topic, 0, records(name, name), 0n)),
  );
  const winner = String(outcomes.findIndex(({ status }) => status === 'fulfilled'));
  const errors = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? outcome.reason : []));
  assert.deepEqual(
    errors.map((error) => error instanceof EndOffsetMismatchError && error.endOffset),
    [2n, 2n, 2n],
  );
  assert.deepEqual(await fixture.log(), [winner, winner]);
});

test('an append keeps its place among other records, and is never split', async (t) => {
  const fixture = await Fixture.start(t, { configs: { 'max.message.bytes': '2000' } });
  const producer = fixture.producer({ lingerMs: 100_000 });
  await Promise.all([
    producer.enqueue({ ...fixture.first, value: 'a' }),
    assert.rejects(producer.append(fixture.topic, 0, records('x'), 0n), { endOffset: 1n, ...NO_EFFECT }),
    assert.rejects(producer.append(fixture.topic, 0, records('y', 'z'.repeat(5_000)), 1n), {
      reason: 'RECORD_TOO_LARGE',
    }),
    producer.append(fixture.topic, 0, records('b', 'c'), 1n),
    producer.enqueue({ ...fixture.first, value: 'd' }),
    producer.close(),
  ]);
  assert.deepEqual(await fixture.log(), ['a', 'b', 'c', 'd']);
});

test('a retry returns the original success, and stays out of a recreated topic', async (t) => {
  const fixture = await Fixture.start(t, { partitions: 2 });
  const producer = fixture.producer({ requestTimeoutMs: 60_000 });
  loseResponse(fixture, () => fixture.write(['other']));
  assert.equal(await producer.append(fixture.topic, 0, records('mine'), 0n), 1n);
  assert.deepEqual(await fixture.log(), ['mine', 'other']);

  // The retry reaches the new topic only after a write has shown that the brokers know it.
  loseResponse(fixture, async () => {
    await fixture.admin.deleteTopic(fixture.topic);
    await fixture.admin.createTopic(fixture.topic, { partitions: 2 });
    await fixture.producer().send({ topic: fixture.topic, partition: 1, value: 'new' });
  });
  await assert.rejects(producer.append(fixture.topic, 1, records('old'), 0n), { reason: 'UNKNOWN_TOPIC', ...UNKNOWN });
  await assert.rejects(producer.append(fixture.topic, 1, records('x'), 1n), { reason: 'UNKNOWN_TOPIC', ...NO_EFFECT });
});

test('after a lost request, a mismatch is definite only if the log has passed the offset', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = fixture.producer();
  await producer.send({ ...fixture.first, value: 'a' });
  for (const [expected, outcome] of [
    [0n, NO_EFFECT],
    [2n, UNKNOWN],
  ] as const) {
    fixture.intercept(produce, async () => {
      fixture.intercept(produce);
      throw CONNECTION_LOST;
    });
    const appended = producer.append(fixture.topic, 0, records('x'), expected);
    await assert.rejects(appended, { reason: 'END_OFFSET_MISMATCH', ...outcome });
    await assert.rejects(appended, (error) => error instanceof EndOffsetMismatchError === outcome.definitelyNotWritten);
  }
});

test('the write after a cancelled append is not taken for its retry', async (t) => {
  const fixture = await Fixture.start(t);
  const producer = fixture.producer();
  await producer.send({ ...fixture.first, value: 'a' });
  await cancel(
    (options) => producer.append(fixture.topic, 0, records('b'), 1n, options),
    hold(fixture, produce, 'response').reached,
    UNKNOWN,
  );
  await producer.send({ ...fixture.first, value: 'c' });
  assert.equal((await fixture.log()).at(-1), 'c');
});
