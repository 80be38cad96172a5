import type { Cluster } from './cluster.js';
import type { Coordinator } from './coordinator.js';
import { BalsaError } from './errors.js';
import type { Record as WireRecord } from './gen/balsa/v1/common_pb.js';
import { TransactionService } from './gen/balsa/v1/transaction_pb.js';
import { partitionForKey } from './partitioner.js';
import { checkRecord, MAX_REQUEST_BYTES, nameOf, offsetsToWire, sizeOf, toWire } from './records.js';
import type { GroupOffsets, PartitionOffset, ProducerRecord, TopicPartition } from './records.js';
import type { Limits } from './sync.js';

/** Implements `Producer.writeTransaction`. The same arguments must yield the same request, so that retries match. */
export async function writeTransaction(
  cluster: Cluster,
  coordinator: Coordinator,
  sequence: bigint,
  sources: readonly ProducerRecord[],
  offsets: GroupOffsets | undefined,
  limits: Limits,
): Promise<PartitionOffset[]> {
  if (typeof sequence !== 'bigint' || sequence < 1n || sequence >= 1n << 63n) {
    throw new RangeError(`sequence must be a bigint from 1 to 2^63 - 1, not ${sequence}`);
  }
  const commit = offsets && offsetsToWire(offsets);
  const records = sources.map(checkRecord).map((source) => ({
    topic: source.topic,
    explicit: source.partition,
    record: toWire({ ...source, timestamp: source.timestamp ?? 0 }),
  }));
  if (records.reduce((bytes, { record }) => bytes + sizeOf(record), 0) > MAX_REQUEST_BYTES) {
    throw new BalsaError('RECORD_TOO_LARGE', 'The request exceeds 64 MiB. Use initTransactions and enqueue instead.');
  }
  const writes = new Map<string, { index: number; target: TopicPartition; batch: WireRecord[] }>();
  const places = [];
  for (const { topic, explicit, record } of records) {
    const { partitions } = await cluster.topic(topic, limits, { partition: explicit, create: true });
    const partition =
      explicit ?? (record.hasKey ? partitionForKey(record.key, partitions) : Number(sequence % BigInt(partitions)));
    const target = { topic, partition };
    const write = writes.get(nameOf(target)) ?? { index: writes.size, target, batch: [] };
    writes.set(nameOf(target), write);
    places.push({ write, delta: BigInt(write.batch.push(record) - 1) });
  }
  const request = {
    sequence,
    writes: [...writes.values()].map(({ target, batch }) => ({
      target,
      payload: { case: 'records' as const, value: { records: batch } },
    })),
    offsets: commit?.offsets.length ? commit : undefined,
    // The broker times out first, and so aborts an attempt that it cannot finish.
    timeoutMs: Math.ceil(0.9 * cluster.requestTimeoutMs),
  };
  const response = await coordinator.request(TransactionService.method.writeTransaction, request, limits);
  return places.map(({ write, delta }) => ({
    ...write.target,
    offset: response.writes[write.index]!.baseOffset + delta,
  }));
}
