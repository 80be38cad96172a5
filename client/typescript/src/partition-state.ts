import type { BalsaError } from './errors.js';
import type { Record as WireRecord } from './gen/balsa/v1/common_pb.js';
import { fromWire, type ConsumerRecord, type TopicPartition } from './records.js';

export type OffsetReset = 'earliest' | 'latest' | 'none';

/** The position and prefetched records of one assigned partition, valid for one topic id. */
export class PartitionState implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  topicId: string;
  /** The offset of the next record to return, or how to find it. */
  position: bigint | 'committed' | OffsetReset = 'committed';
  /** Where to start without a committed offset. */
  fallback: OffsetReset;
  paused = false;
  /** True during a request for this partition, and during the backoff after a failed one. */
  busy = false;
  failures = 0;
  /** A failure that `poll` has yet to throw. */
  error: BalsaError | undefined;
  /** Changes with each seek and on revocation, which invalidates the responses in flight. */
  version = 0;
  /** In reverse order, so that taking a record is cheap. */
  #records: WireRecord[] = [];

  constructor({ topic, partition }: TopicPartition, topicId: string, fallback: OffsetReset) {
    this.topic = topic;
    this.partition = partition;
    this.topicId = topicId;
    this.fallback = fallback;
  }

  get hasRecords(): boolean {
    return this.#records.length > 0;
  }

  seek(position: PartitionState['position']): void {
    this.position = position;
    this.version++;
    this.error = undefined;
    this.#records = [];
  }

  fill(records: WireRecord[]): void {
    this.#records = records.reverse();
  }

  /** Removes the next record, if any, and moves the position past it. */
  take(): ConsumerRecord | undefined {
    const record = this.#records.pop();
    if (!record) return undefined;
    this.position = record.offset + 1n;
    return fromWire(this, record);
  }
}
