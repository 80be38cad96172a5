import assert from 'node:assert/strict';
import { Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { test } from 'node:test';
import { FetchService } from '../src/gen/balsa/v1/fetch_pb.js';
import { GroupService } from '../src/gen/balsa/v1/group_pb.js';
import { MetadataService } from '../src/gen/balsa/v1/metadata_pb.js';
import { OffsetService } from '../src/gen/balsa/v1/offset_pb.js';
import type { Consumer, ConsumerRecord } from '../src/index.js';
import { CONNECTION_LOST, Fixture, latch, numbered, pollUntil, read } from './support.js';

const { groupHeartbeat, leaveGroup } = GroupService.method;

test('an automatic commit excludes the record on which the loop failed', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(numbered(10));
  const consumer = fixture.consumer();
  await consumer.subscribe([fixture.topic]);
  await assert.rejects(async () => {
    for await (const { offset } of consumer) if (offset === 4n) throw new Error('cannot process');
  }, /cannot process/);
  await consumer.close();
  assert.deepEqual(await fixture.committed(), [4n]);
});

test('the next loop starts with the record that the previous one left', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(numbered(10));
  const consumer = fixture.consumer();
  await consumer.subscribe([fixture.topic]);
  for await (const { offset } of consumer) if (offset === 4n) break;
  for await (const { offset } of consumer) {
    assert.equal(offset, 4n);
    await consumer.commit();
    break;
  }
  assert.equal((await read(consumer, 1))[0], '5');
  await consumer.close();
  assert.deepEqual(await fixture.committed(), [5n]);
});

test('a commit in the callback of close excludes the record in progress', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(numbered(10));
  const consumer = fixture.consumer({ autoCommit: false });
  await consumer.subscribe([fixture.topic], { onRevoked: () => consumer.commit() });
  for await (const { offset } of consumer) if (offset === 4n) await consumer.close();
  assert.deepEqual(await fixture.committed(), [4n]);
});

async function* passThrough(records: AsyncIterable<ConsumerRecord>) {
  for await (const record of records) yield record;
}

const STREAMS: Record<string, (consumer: Consumer, sink: Writable) => Promise<void>> = {
  'Readable.from': (consumer, sink) => pipeline(Readable.from(consumer), sink),
  'Readable.from with a generator': (consumer, sink) => pipeline(Readable.from(passThrough(consumer)), sink),
  pipeline: (consumer, sink) => pipeline(consumer, sink),
  'pipeline with records()': (consumer, sink) => pipeline(consumer.records(), sink),
  'pipeline with a generator': (consumer, sink) => pipeline(consumer, passThrough, sink),
};

for (const [name, run] of Object.entries(STREAMS)) {
  test(`${name}: records that were read ahead are not committed`, async (t) => {
    const fixture = await Fixture.start(t);
    await fixture.write(numbered(100));
    const consumer = fixture.consumer({ autoCommitIntervalMs: 1 });
    await consumer.subscribe([fixture.topic]);
    const write = ({ offset }: ConsumerRecord, _: unknown, done: (error?: Error) => void) => {
      if (offset === 4n) setImmediate(done, new Error('cannot process'));
      else consumer.commit([{ ...fixture.first, offset: offset + 1n }]).then(() => done(), done);
    };
    await assert.rejects(run(consumer, new Writable({ objectMode: true, write })), /cannot process/);
    await assert.rejects(consumer.commit(), /read ahead/);
    await consumer.close();
    assert.deepEqual(await fixture.committed(), [4n]);
    assert.equal(fixture.warnings[0]?.reason, 'READ_AHEAD');
  });
}

test('overlapping requests for records confirm none', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(numbered(10));
  const consumer = fixture.consumer();
  await consumer.subscribe([fixture.topic]);
  const records = consumer[Symbol.asyncIterator]();
  await Promise.all([records.next(), records.next(), records.next()]);
  await consumer.close();
  assert.deepEqual(await fixture.committed(), [0n]);
});

test('an explicit commit includes the current record, and close ends the loop', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(numbered(10));
  const consumer = fixture.consumer();
  await consumer.subscribe({ pattern: `${fixture.topic}.*` });
  for await (const { offset } of consumer) {
    if (offset === 4n) await consumer.commit().then(() => consumer.close());
  }
  assert.deepEqual(await fixture.committed(), [5n]);
  assert.equal((await fixture.admin.describeGroup(fixture.topic)).state, 'empty');
  assert.deepEqual(await fixture.admin.groupLag(fixture.topic), [
    { ...fixture.first, committedOffset: 5n, highWatermark: 10n, lag: 5n },
  ]);
});

test('offsets beyond 2^53 are exact, and a failed commit does not block the next', async (t) => {
  const fixture = await Fixture.start(t);
  const consumer = fixture.consumer({ autoCommit: false });
  await assert.rejects(consumer.commit([{ topic: fixture.topic, partition: 7, offset: 1n }]), {
    reason: 'UNKNOWN_PARTITION',
  });
  await consumer.commit([{ ...fixture.first, offset: 2n ** 53n + 1n }]);
  await consumer.assign([fixture.first]);
  assert.equal(await consumer.position(fixture.first), 2n ** 53n + 1n);
});

test('a retried commit does not overwrite a later one', async (t) => {
  const fixture = await Fixture.start(t);
  let attempts = 0;
  fixture.intercept(OffsetService.method.commitOffsets, (_, forward) =>
    attempts++ === 0 ? Promise.reject(CONNECTION_LOST) : forward(),
  );
  const consumer = fixture.consumer({ autoCommit: false });
  await Promise.all([1n, 2n].map((offset) => consumer.commit([{ ...fixture.first, offset }])));
  assert.deepEqual(await fixture.committed(), [2n]);
});

test('a commit that arrives after its failure does not overwrite a later one', async (t) => {
  const fixture = await Fixture.start(t);
  let late: (() => Promise<unknown>) | undefined;
  fixture.intercept(OffsetService.method.commitOffsets, (_, forward) => {
    if (late) return forward();
    late = forward;
    return Promise.reject(CONNECTION_LOST);
  });
  const consumer = fixture.consumer({ autoCommit: false });
  for (const offset of [1n, 2n]) await consumer.commit([{ ...fixture.first, offset }]);
  await late!();
  assert.deepEqual(await fixture.committed(), [2n]);
});

test('seek discards the response in flight, and pause holds prefetched records', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(numbered(10));
  const consumer = fixture.consumer({ maxPollRecords: 1 });
  fixture.intercept(FetchService.method.fetch, (_, forward) => {
    fixture.intercept(FetchService.method.fetch);
    consumer.seek(fixture.first, 7n);
    return forward();
  });
  await consumer.assign([fixture.first]);
  assert.deepEqual(await read(consumer, 1), ['7']);
  consumer.pause([fixture.first]);
  assert.deepEqual(await consumer.poll(0), []);
  consumer.resume([fixture.first]);
  assert.deepEqual(await read(consumer, 2), ['8', '9']);
});

test('deleted records cause a warning, or an error without a reset policy', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(numbered(5));
  await fixture.admin.deleteRecords(fixture.first, 3n);
  const [strict, lenient] = [fixture.consumer({ autoOffsetReset: 'none' }), fixture.consumer()];
  await Promise.all([strict.assign([fixture.first]), lenient.assign([fixture.first])]);
  await assert.rejects(strict.poll(Infinity), { reason: 'NO_OFFSET' });
  for (const consumer of [strict, lenient]) consumer.seek(fixture.first, 1n);
  await assert.rejects(strict.poll(Infinity), { reason: 'OFFSET_OUT_OF_RANGE' });
  assert.deepEqual(await read(lenient, 2), ['3', '4']);
  assert.deepEqual(
    fixture.warnings.map(({ reason }) => reason),
    ['OFFSET_OUT_OF_RANGE'],
  );
});

for (const mode of ['assign', 'subscribe'] as const) {
  test(`${mode}: a recreated topic is read from its start`, async (t) => {
    const fixture = await Fixture.start(t);
    const consumer = fixture.consumer({ autoOffsetReset: 'latest' });
    await (mode === 'assign' ? consumer.assign([fixture.first]) : consumer.subscribe([fixture.topic]));
    await pollUntil(consumer, () => consumer.assignment().length === 1);
    await consumer.position(fixture.first);
    await fixture.write(numbered(3, 'old'));
    await read(consumer, 3);
    await fixture.admin.deleteTopic(fixture.topic);
    await fixture.admin.createTopic(fixture.topic);
    await fixture.write(numbered(5, 'new'));
    assert.deepEqual(await read(consumer, 5), numbered(5, 'new'));
    consumer.seek(fixture.first, 1n);
    await assert.rejects(consumer.commit([{ ...fixture.first, offset: 3n }]), /created again/);
    await consumer.commit([{ ...fixture.first, offset: 1n }]);
  });
}

test('the commit of a record that outlives its topic skips nothing in the recreated one', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(['old']);
  const [recreated, noticed] = [latch(), latch()];
  fixture.intercept(FetchService.method.fetch, async ({ partitions }, forward) => {
    const { target, offset } = partitions[0]!;
    if (offset === 0n) return forward();
    await recreated.opened;
    return { partitions: [{ target, outcome: { case: 'error' as const, value: { reason: 'UNKNOWN_TOPIC' } } }] };
  });
  const onWarning = ({ message }: Error) => void (message.includes('created again') && noticed.open());
  const consumer = fixture.consumer({ autoCommit: false, onWarning });
  await consumer.assign([fixture.first]);
  await consumer.poll(Infinity);
  await fixture.admin.deleteTopic(fixture.topic);
  await fixture.admin.createTopic(fixture.topic);
  await fixture.write(['first', 'second']);
  recreated.open();
  await noticed.opened;
  fixture.intercept(FetchService.method.fetch);
  // The coordinator rejects this commit only once it knows of the deletion.
  await Promise.allSettled([consumer.commit([{ ...fixture.first, offset: 1n }])]);
  assert.equal(String((await consumer.poll(Infinity))[0]!.value), 'first');
});

test('a position is not used in another cluster', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(['v']);
  fixture.intercept(MetadataService.method.getMetadata, async (_, forward) => ({
    ...(await forward()),
    clusterId: 'replaced',
  }));
  const consumer = fixture.consumer({ groupId: undefined });
  await consumer.assign([fixture.first]);
  await assert.rejects(consumer.poll(Infinity), { reason: 'WRONG_CLUSTER' });
});

test('a revocation callback that throws prevents the commit but not the rebalance', async (t) => {
  const fixture = await Fixture.start(t, { partitions: 2 });
  await Promise.all([fixture.write(['v'], 0), fixture.write(['v'], 1)]);
  const [first, second] = [fixture.consumer({ autoCommitIntervalMs: 600_000 }), fixture.consumer()];
  await first.subscribe([fixture.topic], { onRevoked: () => first.close() });
  await read(first, 2);
  await second.subscribe([fixture.topic]);
  await assert.rejects(first.poll(Infinity), /A rebalance callback cannot/);
  assert.deepEqual(await read(second, 1), ['v']);
  assert.equal(first.assignment().length, 1);
});

test('a member without a session returns no records, then loses its partitions and rejoins', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(numbered(3));
  const consumer = fixture.consumer({
    autoCommit: false,
    maxPollRecords: 1,
    sessionTimeoutMs: 6_000,
    heartbeatIntervalMs: 100,
  });
  const events: string[] = [];
  await consumer.subscribe([fixture.topic], {
    onAssigned: () => void events.push('assigned'),
    onRevoked: () => void events.push('revoked'),
    onLost: () => void events.push('lost'),
  });
  assert.deepEqual(await read(consumer, 1), ['0']);
  await consumer.commit([{ ...fixture.first, offset: 0n }]);

  // One response shortens the session, and then the coordinator is unreachable.
  const isolated = latch();
  fixture.intercept(groupHeartbeat, async ({ memberId }, forward) => {
    fixture.intercept(groupHeartbeat, (request, forward) => {
      if (request.memberId !== memberId) return forward();
      isolated.open();
      return Promise.reject(CONNECTION_LOST);
    });
    return { ...(await forward()), sessionTimeoutMs: 1 };
  });
  await isolated.opened;
  assert.deepEqual(await consumer.poll(0), []);

  while ((await fixture.admin.describeGroup(fixture.topic)).members.length > 0) {
    assert.deepEqual(await consumer.poll(200), []);
  }
  fixture.intercept(groupHeartbeat);
  assert.deepEqual(await read(consumer, 3), numbered(3));
  assert.deepEqual(events, ['assigned', 'lost', 'assigned']);
});

test('a consumer that stops polling leaves its group', async (t) => {
  const fixture = await Fixture.start(t);
  await fixture.write(['v']);
  const stuck = fixture.consumer({ maxPollIntervalMs: 1_000, heartbeatIntervalMs: 100 });
  await stuck.subscribe([fixture.topic]);
  await read(stuck, 1);
  const left = latch();
  fixture.intercept(leaveGroup, (_, forward) => forward().finally(left.open));
  await left.opened;
  await assert.rejects(stuck.commit(), { reason: 'UNKNOWN_MEMBER', message: /maxPollIntervalMs/ });
  assert.deepEqual(await read(stuck, 1), ['v']);
});

test('a static member is fenced by its successor', async (t) => {
  const fixture = await Fixture.start(t);
  const [old, successor] = [fixture.consumer({ groupInstanceId: 'a' }), fixture.consumer({ groupInstanceId: 'a' })];
  await old.subscribe([fixture.topic]);
  await pollUntil(old, () => old.assignment().length === 1);
  await successor.subscribe([fixture.topic]);
  await assert.rejects(old.poll(Infinity), { reason: 'FENCED_INSTANCE_ID' });
  assert.deepEqual(old.assignment(), []);
});
