import { untilCancelled } from './cancellation.js';
import type { Cluster } from './cluster.js';
import { amend, BalsaError, EndOffsetMismatchError, hasReason } from './errors.js';
import { AckLevel, TimestampType, type Record as WireRecord } from './gen/balsa/v1/common_pb.js';
import { ProduceService, type Appended } from './gen/balsa/v1/produce_pb.js';
import { MAX_INT32 } from './options.js';
import { nameOf, type RecordMetadata, type TopicPartition } from './records.js';
import { now, SerialQueue, type Condition, type Limits, type Semaphore } from './sync.js';
import type { Transaction } from './transaction.js';
import { fromPartitionError } from './wire-errors.js';

const MAX_EPOCH = 0x7fff;

export interface PendingRecord {
  readonly record: WireRecord;
  readonly bytes: number;
  /** Called exactly once, unless the record is withdrawn. Does not throw. */
  complete(outcome: RecordMetadata | BalsaError): void;
}

/** The settings and resources that the writers of one producer share. */
export interface WriterContext {
  readonly cluster: Cluster;
  readonly acks: AckLevel;
  readonly batchBytes: number;
  readonly lingerMs: number;
  readonly deliveryTimeoutMs: number;
  readonly requests: Semaphore;
  /** Notified when a lingering batch may have become ready. */
  readonly ready: Condition;
  /** True while batches must not linger. */
  urgent(): boolean;
  /** Returns the producer's id; a new one if the current one is `exhausted`. */
  producerId(exhausted: bigint | undefined): Promise<bigint>;
}

interface Precondition {
  readonly expectedEndOffset: bigint;
  /** Keeps a retry out of a topic that was created again. */
  readonly topicId: string;
}

/** An attempt for which the leader had no capacity. */
interface Overload {
  readonly leader: string;
  readonly error: BalsaError;
}

interface Batch {
  /** Emptied when the delivery starts. */
  readonly records: Set<PendingRecord>;
  readonly createdAt: number;
  bytes: number;
}

/** Batches the records of one partition and writes one batch at a time, which keeps their order across retries. */
export class PartitionWriter {
  readonly #target: TopicPartition;
  readonly #context: WriterContext;
  readonly #transaction: Transaction | undefined;
  readonly #batches = new SerialQueue();
  #open: Batch | undefined;
  #producerId: bigint | undefined;
  #epoch = 0;
  #sequence = 0;
  /** The id at the first append. The application's offsets mean nothing in a recreated topic. */
  #topicId: string | undefined;

  /** A writer with a transaction serves only that one. It never changes the epoch, which names the transaction. */
  constructor(target: TopicPartition, context: WriterContext, transaction: Transaction | undefined) {
    this.#transaction = transaction;
    this.#producerId = transaction?.producer.producerId;
    this.#epoch = transaction?.producer.producerEpoch ?? 0;
    this.#target = target;
    this.#context = context;
  }

  /** Returns a function that withdraws the record without completing it, or returns false if it may have been sent. */
  add(pending: PendingRecord): () => boolean {
    if (this.#open && this.#open.bytes + pending.bytes > this.#context.batchBytes) this.#seal();
    const batch = this.#open ?? this.#startBatch();
    batch.records.add(pending);
    batch.bytes += pending.bytes;
    if (batch.bytes >= this.#context.batchBytes) this.#seal();
    return () => {
      if (!batch.records.delete(pending)) return false;
      batch.bytes -= pending.bytes;
      if (batch.records.size === 0 && this.#open === batch) this.#seal();
      return true;
    };
  }

  /** Writes the records as a batch of their own, which is never split. Returns the offset after the last. */
  append(records: WireRecord[], precondition: Precondition, signal: AbortSignal | undefined): Promise<bigint> {
    const limits = { deadline: now() + this.#context.deliveryTimeoutMs, signal };
    this.#seal();
    return this.#batches.runUnlessCancelled(signal, async () => {
      this.#topicId ??= precondition.topicId;
      if (this.#topicId !== precondition.topicId) {
        const message = `Topic ${this.#target.topic} was recreated. Discard its offsets, and use a new producer.`;
        throw new BalsaError('UNKNOWN_TOPIC', message);
      }
      try {
        return (await this.#write(records, limits, precondition)).baseOffset + BigInt(records.length);
      } catch (thrown) {
        const error = amend(thrown);
        if (error.reason !== 'END_OFFSET_MISMATCH') throw error;
        const endOffset = BigInt(error.metadata.end_offset!);
        // A delayed attempt can still succeed only if the log has yet to reach the expected offset.
        if (error.definitelyNotWritten || endOffset > precondition.expectedEndOffset) {
          throw new EndOffsetMismatchError(error.message, endOffset, { ...error, definitelyNotWritten: true });
        }
        const message = `The partition ends at offset ${endOffset}. A delayed attempt may succeed at the expected one.`;
        throw new BalsaError(error.reason, message, error);
      }
    });
  }

  /** Resolves when all records added so far have completed. */
  drained(): Promise<void> {
    return this.#batches.drained();
  }

  #seal(): void {
    this.#open = undefined;
    this.#context.ready.notifyAll();
  }

  #startBatch(): Batch {
    const batch: Batch = { records: new Set(), createdAt: now(), bytes: 0 };
    const { lingerMs, deliveryTimeoutMs, ready, urgent } = this.#context;
    void this.#batches.run(async () => {
      const sendAt = batch.createdAt + lingerMs;
      while (this.#open === batch && now() < sendAt && !urgent()) await ready.wait(sendAt);
      if (this.#open === batch) this.#open = undefined;
      const records = [...batch.records];
      batch.records.clear();
      if (records.length > 0) await this.#deliver(records, batch.createdAt + deliveryTimeoutMs);
    });
    return (this.#open = batch);
  }

  async #deliver(records: PendingRecord[], deadline: number): Promise<void> {
    // A retry must repeat the same records, so this is the last chance to fit them to the link.
    const bytes = records.reduce((sum, pending) => sum + pending.bytes, 0);
    if (records.length > 1 && bytes > this.#context.cluster.uploadBytes(this.#target)) {
      return this.#deliverHalves(records, deadline);
    }
    let appended: Appended;
    try {
      appended = await this.#write(
        records.map(({ record }) => record),
        { deadline },
      );
    } catch (thrown) {
      const error = amend(thrown);
      if (
        error.definitelyNotWritten &&
        records.length > 1 &&
        !error.abortable &&
        hasReason(error, 'RECORD_TOO_LARGE', 'INVALID_RECORD', 'INVALID_TIMESTAMP')
      ) {
        // Splitting fails only the records that are at fault.
        return this.#deliverHalves(records, deadline);
      }
      const outcome = this.#transaction?.fail(error) ?? error;
      return records.forEach((pending) => pending.complete(outcome));
    }
    const { baseOffset, appendTimeMs, timestampType } = appended;
    records.forEach(({ record, complete }, index) => {
      const brokerTime = timestampType === TimestampType.LOG_APPEND_TIME || record.timestampMs === 0n;
      const offset = baseOffset < 0n ? -1n : baseOffset + BigInt(index);
      complete({ ...this.#target, offset, timestamp: Number(brokerTime ? appendTimeMs : record.timestampMs) });
    });
  }

  async #deliverHalves(records: PendingRecord[], deadline: number): Promise<void> {
    await this.#deliver(records.slice(0, records.length >> 1), deadline);
    await this.#deliver(records.slice(records.length >> 1), deadline);
  }

  async #write(records: WireRecord[], limits: Limits, precondition?: Precondition): Promise<Appended> {
    try {
      const appended = await this.#sendWithRetries(records, limits, precondition);
      this.#sequence += records.length;
      return appended;
    } catch (error) {
      // The next write fences this one, so it lands before the later records or never.
      if (!amend(error).definitelyNotWritten && !this.#transaction) this.#bumpEpoch();
      throw error;
    }
  }

  #sendWithRetries(records: WireRecord[], limits: Limits, precondition?: Precondition): Promise<Appended> {
    const { cluster, acks } = this.#context;
    const idempotent = acks === AckLevel.QUORUM;
    let mayBeWritten = false;
    let overload: Overload | undefined;
    let leader = cluster.leader(this.#target);
    const subject = nameOf(this.#target);
    const attempts = cluster.progress.expect(subject, () => !this.#batches.idle);
    const onRouted = (broker: string) => (attempts.broker = broker);
    const attempt = async () => {
      if (overload) await this.#awaitRetryBudget(overload, limits);
      if (this.#transaction) this.#transaction.throwIfFailed();
      else if (idempotent) await this.#prepareSequence(records.length, limits.signal);
      leader = cluster.leader(this.#target);
      try {
        const appended = await this.#send(records, limits, onRouted, precondition);
        cluster.progress.succeeded(subject);
        cluster.retryBudget(leader).served(overload !== undefined);
        return appended;
      } catch (thrown) {
        const error = amend(thrown);
        const isOverload = hasReason(error, 'THROTTLED', 'COMMIT_TIMEOUT', 'TIMEOUT');
        // If the leader has died or the client is closed, the waiting retries have to find out soon.
        if (overload && !isOverload) cluster.retryBudget(overload.leader).served(true);
        overload = isOverload ? { leader, error } : undefined;
        mayBeWritten ||= !error.definitelyNotWritten;
        if (mayBeWritten && !idempotent) throw amend(error, { retriable: false });
        const mayRestart = !mayBeWritten && this.#sequence > 0 && !this.#transaction;
        if (hasReason(error, 'UNKNOWN_PRODUCER', 'OUT_OF_ORDER_SEQUENCE') && mayRestart) {
          // The partition has forgotten this producer, or the topic was recreated.
          this.#bumpEpoch();
          throw amend(error, { retriable: true });
        }
        if (hasReason(error, 'UNKNOWN_TOPIC', 'UNKNOWN_PARTITION') && error.definitelyNotWritten) {
          const { id, partitions } = await cluster.confirm(this.#target.topic, limits);
          const isSameTopic = !precondition || precondition.topicId === id;
          throw amend(error, { retriable: isSameTopic && this.#target.partition < partitions });
        }
        throw error;
      }
    };
    const onFailure = (error: unknown) => {
      attempts.error = amend(error);
      // Only a working leader reports a mismatch.
      if (hasReason(error, 'END_OFFSET_MISMATCH')) {
        cluster.progress.succeeded(subject);
      }
      throw error;
    };
    return cluster.retry(
      limits,
      () => attempt().catch(onFailure),
      () => cluster.hasLeft(this.#target, leader),
    );
  }

  /** A new leader is tried at once. */
  async #awaitRetryBudget({ leader, error }: Overload, limits: Limits): Promise<void> {
    const { cluster } = this.#context;
    const isNeeded = () => {
      this.#transaction?.throwIfFailed();
      return cluster.leader(this.#target) === leader;
    };
    if (!(await cluster.retryBudget(leader).acquire(limits, isNeeded))) throw error;
  }

  async #prepareSequence(count: number, signal: AbortSignal | undefined): Promise<void> {
    if (this.#sequence + count > MAX_INT32) this.#bumpEpoch();
    if (this.#producerId !== undefined && this.#epoch <= MAX_EPOCH) return;
    this.#producerId = await untilCancelled(this.#context.producerId(this.#producerId), signal);
    this.#epoch = 0;
  }

  #bumpEpoch(): void {
    this.#epoch++;
    this.#sequence = 0;
  }

  async #send(
    records: WireRecord[],
    limits: Limits,
    onRouted: (endpoint: string) => void,
    precondition?: Precondition,
  ): Promise<Appended> {
    const { deadline } = limits;
    const { cluster, acks, requests } = this.#context;
    const target = this.#target;
    if (now() >= deadline || !(await requests.acquire(1, limits))) {
      throw new BalsaError(
        'TIMEOUT',
        `The records for ${nameOf(target)} waited for earlier batches until deliveryTimeoutMs`,
      );
    }
    try {
      const producerId = this.#producerId;
      const write = {
        target,
        ...precondition,
        payload: { case: 'records' as const, value: { records } },
        producer:
          producerId === undefined
            ? undefined
            : { producerId, producerEpoch: this.#epoch, baseSequence: this.#sequence },
      };
      // The broker times out first, because its error says more than an expired call.
      const timeoutMs = Math.max(1, Math.floor(0.9 * Math.min(cluster.requestTimeoutMs, deadline - now())));
      const endpoint = cluster.leader(target);
      // Without idempotence, an abandoned write could not be repeated.
      const superseded = () => cluster.hasLeft(target, endpoint) && acks === AckLevel.QUORUM;
      const options = { endpoint, superseded, onRouted, mayDuplicate: acks !== AckLevel.QUORUM, ...limits };
      const transactionalId = this.#transaction?.producer.transactionalId;
      const { results } = await cluster
        .call(ProduceService.method.produce, { writes: [write], acks, timeoutMs, transactionalId }, options)
        .catch((error: unknown) => {
          if (!hasReason(error, 'THROTTLED')) cluster.redirect(target);
          throw error;
        });
      const outcome = results[0]?.outcome;
      if (outcome?.case === 'appended') {
        cluster.observeEpoch(target, outcome.value.leaderEpoch);
        return outcome.value;
      }
      if (outcome?.case !== 'error') throw new Error('The produce response has no result');
      if (outcome.value.reason !== 'THROTTLED') cluster.redirect(target, outcome.value.leader);
      throw fromPartitionError(outcome.value);
    } finally {
      requests.release(1);
    }
  }
}
