import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { create } from '@bufbuild/protobuf';
import { GetMetadataResponseSchema, MetadataService } from '../src/gen/balsa/v1/metadata_pb.js';
import { ProduceResponseSchema, ProduceService } from '../src/gen/balsa/v1/produce_pb.js';
import { Producer } from '../src/index.js';
import { Transport } from '../src/transport.js';

const PARTITIONS = Array.from({ length: 500 }, (_, partition) => partition);

for (const end of ['recovery', 'failover']) {
  test(`retries to an overloaded broker are bounded, and all resume after a ${end}`, async (t) => {
    let [nowMs, attempts, refreshes, reason] = [0, 0, 0, 'THROTTLED'];
    let leader = { endpoint: 'a:1', leaderEpoch: 1 };
    const { now } = performance;
    performance.now = () => nowMs;
    t.after(() => void (performance.now = now));
    t.mock.timers.enable({ apis: ['setTimeout'] });
    t.mock.method(Transport.prototype, 'call', async (method: unknown, _: unknown, options: { endpoint?: string }) => {
      if (method === MetadataService.method.getMetadata) {
        refreshes++;
        const partitions = PARTITIONS.map((partition) => ({ partition, leader }));
        return create(GetMetadataResponseSchema, {
          clusterId: 'c',
          topics: [{ name: 't', topicId: 'id', partitions }],
        });
      }
      if (method !== ProduceService.method.produce) return { producerId: 1n };
      attempts++;
      const error = { reason, definitelyNotWritten: true };
      return reason && options.endpoint === 'a:1'
        ? create(ProduceResponseSchema, { results: [{ outcome: { case: 'error', value: error } }] })
        : create(ProduceResponseSchema, { results: [{ outcome: { case: 'appended', value: {} } }] });
    });
    const advance = async (ms: number) => {
      for (const until = nowMs + ms; nowMs < until; await setImmediate()) {
        nowMs += 50;
        t.mock.timers.tick(50);
      }
    };

    const producer = new Producer({ bootstrapServers: ['a:1'] });
    let delivered = 0;
    for (const partition of PARTITIONS)
      void producer.send({ topic: 't', partition, value: 'x' }).then(() => delivered++);
    await advance(5_000);
    assert.ok(attempts > 600 && attempts <= 650, `${attempts} attempts`);
    assert.equal(refreshes, 1);

    reason = end === 'recovery' ? '' : 'NO_LEADER';
    if (end === 'failover') leader = { endpoint: 'b:1', leaderEpoch: 2 };
    await advance(500);
    assert.equal(delivered, PARTITIONS.length);
    await producer.close();
  });
}
