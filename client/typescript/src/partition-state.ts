import type { BalsaError } from './errors.js';
import type { Record as WireRecord } from './gen/balsa/v1/common_pb.js';
import { fromWire, type ConsumerRecord, type TopicPartition } from './records.js';

export type OffsetReset = 'earliest' | 'latest' | 'none';

/** The position and prefetched records of one assigned partition, valid for one topic id. */
export class PartitionState implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  topicId: string;
  /** The id of the recreated topic. It applies from the next read, since commits until then are for the old records. */
  nextTopicId: string | undefined;
  /** The offset of the next record to return, or how to find it. */
  position: bigint | 'committed' | OffsetReset = 'committed';
  /** Where to start without a committed offset. */
  fallback: OffsetReset;
  /** Where the last reset led. It stands in for a missing committed offset, so that a rewind skips no records. */
  resetOffset: bigint | undefined;
  paused = false;
  /** True during a lookup for this partition, and during the backoff after a failed request. */
  busy = false;
  /** The fetch session that has this partition's position, and that a seek must therefore leave. */
  session: { remove(state: PartitionState): void } | undefined;
  /** A temporary choice of the follower at this address, or of the leader if it is empty. */
  replica: { follower: string; until: number } | undefined;
  failures = 0;
  /** A failure that `poll` has yet to throw. */
  error: BalsaError | undefined;
  /** Changes with each seek and on revocation, which invalidates the responses in flight. */
  version = 0;
  /** In reverse order, so that taking a record is cheap. */
  #records: WireRecord[] = [];
  #nextOffset = 0n;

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
    this.session?.remove(this);
    this.position = position;
    this.resetOffset = undefined;
    this.version++;
    this.error = undefined;
    this.#records = [];
  }

  /** Discards the position if the topic was recreated. */
  enterRecreatedTopic(): void {
    if (this.nextTopicId === undefined) return;
    this.topicId = this.nextTopicId;
    this.nextTopicId = undefined;
    if (this.fallback === 'latest') this.fallback = 'earliest';
    this.seek('committed');
  }

  /** Returns to an earlier offset, by default the committed one. */
  rewind(position: bigint | 'committed' = 'committed'): void {
    const { resetOffset } = this;
    this.seek(position);
    this.resetOffset = resetOffset;
  }

  /** `nextOffset` also passes aborted records. Brokers without transactions do not send it. */
  fill(records: WireRecord[], nextOffset = 0n): void {
    this.#records = records.reverse();
    const afterRecords = records[0] ? records[0].offset + 1n : (this.position as bigint);
    this.#nextOffset = nextOffset > afterRecords ? nextOffset : afterRecords;
    if (!this.hasRecords) this.position = this.#nextOffset;
  }

  /** Removes the next record, if any, and moves the position past it. */
  take(): ConsumerRecord | undefined {
    const record = this.#records.pop();
    if (!record) return undefined;
    this.position = this.hasRecords ? record.offset + 1n : this.#nextOffset;
    return fromWire(this, record);
  }
}
