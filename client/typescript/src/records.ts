import { create } from '@bufbuild/protobuf';
import { RecordSchema, type Record as WireRecord } from './gen/balsa/v1/common_pb.js';
import { checkType, checkTypes, integer, MAX_INT32 } from './options.js';

/** Strings are encoded as UTF-8. */
export type Bytes = Uint8Array | string;

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

export interface PartitionOffset extends TopicPartition {
  readonly offset: bigint;
}

/** The offsets that a transaction commits for a group. A member gets them from `Consumer.groupOffsets`. */
export interface GroupOffsets {
  readonly groupId: string;
  readonly offsets: readonly OffsetCommit[];
  readonly member?: { readonly memberId: string; readonly memberEpoch: bigint; readonly instanceId: string };
}

/** `offset` is that of the next record to read. */
export interface OffsetCommit extends PartitionOffset {
  /** The committed offset that this one must replace, or null for none. Otherwise: `OFFSET_MISMATCH`. */
  readonly expected?: bigint | null;
  readonly topicId?: string;
}

/** Headers keep their order, and keys may repeat. */
export interface Header<Value = Buffer> {
  readonly key: string;
  readonly value: Value | null;
}

export interface ProducerRecord extends RecordContent {
  topic: string;
  /** Default: by the hash of the key; without a key, the partitions take turns. */
  partition?: number;
}

export interface RecordContent {
  /** An empty key is a key. */
  key?: Bytes | null;
  /** Null is a tombstone. */
  value: Bytes | null;
  headers?: readonly Header<Bytes>[];
  /** Milliseconds since 1970; 0 selects the broker's time. Default: now. */
  timestamp?: number;
}

/** Where a record was written. The offset is -1 with `acks: 'none'`. */
export interface RecordMetadata extends PartitionOffset {
  /** Milliseconds since 1970: the record's own, or the leader's on a topic with LogAppendTime. */
  readonly timestamp: number;
}

export interface ConsumerRecord extends RecordMetadata {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly Header[];
}

/** Brokers reject a larger request at the transport, which would leave its outcome unknown. */
export const MAX_REQUEST_BYTES = 64 << 20;
/** An upper bound for the framing of a record or header, which also stands for its objects in the buffer. */
const OVERHEAD_BYTES = 64;

export const CONTENT_FIELDS = { key: 'any', value: 'any', headers: 'array', timestamp: 'number' } as const;
export const PARTITION_FIELDS = { topic: 'string', partition: 'number' } as const;
export const OFFSET_FIELDS = { ...PARTITION_FIELDS, offset: 'bigint' } as const;
const RECORD_FIELDS = { ...PARTITION_FIELDS, ...CONTENT_FIELDS };

/** Checks the field names and the destination. `toWire` checks the content. */
export function checkRecord(record: ProducerRecord): ProducerRecord {
  checkTypes(record, RECORD_FIELDS, 'a field of a record');
  checkType('topic', record.topic, 'string');
  if (record.partition !== undefined) integer('partition', record.partition, 0, MAX_INT32);
  return record;
}

/** Copies the bytes, so that the caller may reuse its buffers while the record is retried. */
export function toWire({ key, value, headers = [], timestamp = Date.now() }: RecordContent): WireRecord {
  for (const header of headers) checkTypes(header, { key: 'string', value: 'any' }, 'a field of a header');
  return create(RecordSchema, {
    hasKey: key !== undefined && key !== null,
    key: copy('key', key ?? null),
    nullValue: value === null,
    value: copy('value', value),
    headers: headers.map((header) => ({
      key: header.key,
      nullValue: header.value === null,
      value: copy('A header value', header.value),
    })),
    timestampMs: BigInt(integer('timestamp', timestamp, 0)),
  });
}

export function fromWire({ topic, partition }: TopicPartition, record: WireRecord): ConsumerRecord {
  return {
    topic,
    partition,
    offset: record.offset,
    timestamp: Number(record.timestampMs),
    key: record.hasKey ? view(record.key) : null,
    value: record.nullValue ? null : view(record.value),
    headers: record.headers.map(({ key, value, nullValue }) => ({ key, value: nullValue ? null : view(value) })),
  };
}

export function offsetsToWire(source: GroupOffsets) {
  checkTypes(source, { groupId: 'string', offsets: 'array', member: 'object' }, 'a field of group offsets');
  const { groupId, offsets, member } = source;
  if (member)
    checkTypes(member, { memberId: 'string', memberEpoch: 'bigint', instanceId: 'string' }, 'a field of a member');
  for (const entry of offsets) {
    checkTypes(entry, { ...OFFSET_FIELDS, expected: 'bigint', topicId: 'string' }, 'a field of an offset');
  }
  return {
    group: groupId,
    ...member,
    offsets: offsets.map((entry) => ({
      target: checkPartition(entry),
      topicId: entry.topicId,
      offset: checkOffset(entry.offset),
      expectedOffset: entry.expected === null ? -1n : entry.expected,
    })),
  };
}

/** Returns a plain copy. Without this check, a missing `partition` would reach the broker as partition 0. */
export function checkPartition({ topic, partition }: TopicPartition): TopicPartition {
  checkType('topic', topic, 'string');
  return { topic, partition: integer('partition', partition, 0, MAX_INT32) };
}

export function checkOffset(offset: bigint, name = 'offset'): bigint {
  if (typeof offset === 'bigint' && offset >= 0n && offset < 1n << 63n) return offset;
  throw new RangeError(`${name} must be a bigint from 0 to 2^63 - 1, not ${offset}`);
}

export function sizeOf(record: WireRecord): number {
  return record.headers.reduce(
    (sum, header) => sum + OVERHEAD_BYTES + Buffer.byteLength(header.key) + header.value.length,
    OVERHEAD_BYTES + record.key.length + record.value.length,
  );
}

/** Returns a plain copy without other properties. */
export function targetOf({ topic, partition = 0 }: { topic: string; partition?: number | undefined }): TopicPartition {
  return { topic, partition };
}

/** Returns `topic-partition`, for messages and map keys. */
export function nameOf({ topic, partition = 0 }: { topic: string; partition?: number | undefined }): string {
  return `${topic}-${partition}`;
}

function copy(name: string, bytes: Bytes | null): Uint8Array | undefined {
  if (bytes === null) return undefined;
  if (typeof bytes === 'string' || bytes instanceof Uint8Array) return Buffer.from(bytes);
  throw new TypeError(`${name} must be a string, a Uint8Array or null`);
}

function view(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
