import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BalsaError } from '../src/errors.js';
import { FetchService, type FetchRequest } from '../src/gen/balsa/v1/fetch_pb.js';
import { Transport } from '../src/transport.js';
import { broker, Fixture, pollUntil, read } from './support.js';

test('a fetch session survives an eviction and a lost response, and ends on close', async (t) => {
  const fixture = await Fixture.start(t);
  const { call } = Transport.prototype;
  let last: FetchRequest | undefined;
  let fault: 'evict' | 'lose' | undefined;
  t.mock.method(Transport.prototype, 'call', async function (this: Transport, method: any, request: any, options: any) {
    if (method !== FetchService.method.fetch) return call.call(this, method, request, options);
    last = request;
    if (fault === 'evict' && request.session?.epoch > 0) {
      fault = undefined;
      request.session.epoch++;
    }
    const response: any = await call.call(this, method, request, options);
    if (fault !== 'lose' || !response.partitions[0]?.outcome.value.records?.records.length) return response;
    fault = undefined;
    throw new BalsaError('NETWORK', 'The response was lost');
  });
  const consumer = fixture.consumer({ bootstrapServers: broker, singleAddress: false, groupId: undefined });
  const awaitEmptyRequest = async () => {
    last = undefined;
    assert.deepEqual(await pollUntil(consumer, () => !fault && last?.partitions.length === 0), []);
  };
  await consumer.assign([fixture.first]);
  await awaitEmptyRequest();
  for (const next of ['evict', 'lose'] as const) {
    fault = next;
    await fixture.write([next]);
    assert.deepEqual(await read(consumer, 1), [next]);
    await awaitEmptyRequest();
  }
  await consumer.close();
  assert.equal(last?.session?.epoch, -1);
});
