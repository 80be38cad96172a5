import { cancelled, onAbort, signalOf, throwIfCancelled, untilCancelled, type Cancellable } from './cancellation.js';
import { Cluster, type Topic } from './cluster.js';
import { amend, BalsaError, closedError } from './errors.js';
import { AckLevel } from './gen/balsa/v1/common_pb.js';
import { ProduceService } from './gen/balsa/v1/produce_pb.js';
import { checkOptions, checkTypes, duration, integer, MAX_INT32, oneOf, type ClientOptions } from './options.js';
import { PartitionWriter, type PendingRecord, type WriterContext } from './partition-writer.js';
import { partitionForKey, StickyPartitioner } from './partitioner.js';
import {
  checkOffset,
  checkPartition,
  checkRecord,
  CONTENT_FIELDS,
  MAX_REQUEST_BYTES,
  nameOf,
  sizeOf,
  toWire,
} from './records.js';
import type {
  GroupOffsets,
  PartitionOffset,
  ProducerRecord,
  RecordContent,
  RecordMetadata,
  TopicPartition,
} from './records.js';
import { Condition, now, Semaphore, SerialQueue } from './sync.js';
import type { Transaction } from './transaction.js';
import { Transactions, type TransactionScope } from './transactions.js';
import { writeTransaction } from './write-transaction.js';

export interface ProducerOptions extends ClientOptions {
  /**
   * The durability of an acknowledged record. Only `all` is idempotent; with the other levels, a write with an unknown
   * outcome fails instead of being retried. Default: `all`.
   */
  acks?: 'all' | 'leader' | 'none';
  /** How long a batch waits for more records. Default: 5. */
  lingerMs?: number;
  /** The size at which a batch is full. A larger record gets its own batch. Default: 256 KiB. */
  batchBytes?: number;
  /** The limit for all records that have not completed. Default: 32 MiB. */
  bufferBytes?: number;
  /** How long a record may wait for metadata and buffer space. Default: 60,000. */
  maxBlockMs?: number;
  /** How long a batch may take from its first record until its acknowledgement, including retries. Default: 120,000. */
  deliveryTimeoutMs?: number;
  /** Enables transactions, and needs `acks: 'all'`. Keep it across restarts: a new producer fences the old one. */
  transactionalId?: string;
  /** The time from the first write of a transaction until the coordinator aborts it. Default: 60,000. */
  transactionTimeoutMs?: number;
}

/** Receives either an error or the metadata. Callbacks for one partition run in the order of the records. */
export type DeliveryCallback = (
  ...outcome: [error: BalsaError, metadata: undefined] | [error: null, metadata: RecordMetadata]
) => void;

const ACK_LEVELS = { all: AckLevel.QUORUM, leader: AckLevel.LEADER, none: AckLevel.NONE };
/** Stays well below the brokers' max.calls.per.connection. */
const MAX_REQUESTS_IN_FLIGHT = 64;

/** A batching, idempotent producer. Records for one partition are written in the order of the calls, at most once. */
export class Producer implements AsyncDisposable {
  readonly #cluster: Cluster;
  readonly #context: WriterContext;
  readonly #buffer: Semaphore;
  readonly #maxRecordBytes: number;
  readonly #maxBlockMs: number;
  readonly #topics = new Map<string, { admissions: SerialQueue; sticky: StickyPartitioner }>();
  readonly #writers = new Map<string, PartitionWriter>();
  readonly #transactions: Transactions | undefined;
  #producerId: bigint | undefined;
  #initializing: Promise<bigint> | undefined;
  #flushes = 0;
  #unreported: { first: BalsaError; count: number; definitelyNotWritten: boolean } | undefined;
  #closing: Promise<void> | undefined;

  /** Validates the options. The first record opens the connections. */
  constructor(options: ProducerOptions) {
    checkOptions(options, {
      acks: 'string',
      transactionalId: 'string',
      lingerMs: 'number',
      batchBytes: 'number',
      bufferBytes: 'number',
      maxBlockMs: 'number',
      deliveryTimeoutMs: 'number',
      transactionTimeoutMs: 'number',
    });
    const bufferBytes = integer('bufferBytes', options.bufferBytes ?? 32 << 20, 1);
    const lingerMs = duration('lingerMs', options.lingerMs ?? 5);
    const deliveryTimeoutMs = duration('deliveryTimeoutMs', options.deliveryTimeoutMs ?? 120_000);
    if (deliveryTimeoutMs <= lingerMs) throw new RangeError('deliveryTimeoutMs must be greater than lingerMs');
    this.#cluster = new Cluster(options);
    this.#buffer = new Semaphore(bufferBytes);
    this.#maxRecordBytes = Math.min(bufferBytes, MAX_REQUEST_BYTES);
    this.#maxBlockMs = duration('maxBlockMs', options.maxBlockMs ?? 60_000);
    this.#context = {
      cluster: this.#cluster,
      acks: ACK_LEVELS[oneOf('acks', options.acks ?? 'all', ['all', 'leader', 'none'])],
      batchBytes: integer('batchBytes', options.batchBytes ?? 256 << 10, 1, MAX_REQUEST_BYTES),
      lingerMs,
      deliveryTimeoutMs,
      requests: new Semaphore(MAX_REQUESTS_IN_FLIGHT),
      ready: new Condition(),
      urgent: () => this.#flushes > 0 || this.#buffer.contended,
      producerId: (exhausted) => this.#initProducer(exhausted),
    };
    const timeoutMs = integer('transactionTimeoutMs', options.transactionTimeoutMs ?? 60_000, 1, MAX_INT32);
    if (options.transactionalId === undefined) return;
    if (this.#context.acks !== AckLevel.QUORUM) throw new RangeError("transactionalId needs acks: 'all'");
    this.#transactions = new Transactions(this.#cluster, options.transactionalId, timeoutMs, async (signal) => {
      await untilCancelled(this.#drain(), signal);
      // The commit reports failed records, and sequences restart in each transaction.
      this.#unreported = undefined;
      this.#writers.clear();
    });
  }

  /**
   * Writes a record and resolves when it is acknowledged. Concurrent calls share batches. If it rejects with a
   * `BalsaError`, `definitelyNotWritten` tells whether sending the record again could duplicate it.
   * A `signal` withdraws a record that is still in the buffer. Once its batch is being sent, only the wait ends.
   */
  send(record: ProducerRecord, options?: Cancellable): Promise<RecordMetadata> {
    return new Promise((resolve, reject) => {
      const complete: PendingRecord['complete'] = (outcome) =>
        outcome instanceof BalsaError ? reject(outcome) : resolve(outcome);
      this.#admit(record, options, complete, reject).catch(reject);
    });
  }

  /**
   * Resolves as soon as the record is in the buffer, and waits while the buffer is full. Await it in a loop for high
   * throughput with backpressure. If it rejects, the record was not accepted. Otherwise the outcome goes to the
   * callback; without one, the next `flush` or `close` rejects if the record failed.
   * A `signal` has no effect on an accepted record.
   */
  enqueue(record: ProducerRecord, options?: Cancellable): Promise<void>;
  enqueue(record: ProducerRecord, callback?: DeliveryCallback, options?: Cancellable): Promise<void>;
  enqueue(record: ProducerRecord, second?: DeliveryCallback | Cancellable, third?: Cancellable): Promise<void> {
    const [callback, options] = typeof second === 'function' ? [second, third] : [undefined, second ?? third];
    return this.#admit(record, options, (outcome) => {
      try {
        if (!(outcome instanceof BalsaError)) callback?.(null, outcome);
        else if (callback) callback(outcome, undefined);
        else this.#recordFailure(outcome);
      } catch (cause) {
        this.#cluster.warn(new BalsaError('INTERNAL', `A delivery callback threw ${cause}`, { cause }));
      }
    });
  }

  /**
   * Writes the records atomically if the partition ends at `expectedEndOffset`, and returns the offset after the last
   * of them. Otherwise it rejects with an `EndOffsetMismatchError`. The records form a batch of their own, after
   * this producer's earlier records. Retries are idempotent, and a `signal` stops them. Needs `acks: 'all'`, and no
   * `transactionalId`.
   */
  async append(
    topic: string,
    partition: number,
    records: readonly RecordContent[],
    expectedEndOffset: bigint,
    options?: Cancellable,
  ): Promise<bigint> {
    if (this.#closing) throw closedError();
    if (this.#transactions || this.#context.acks !== AckLevel.QUORUM) {
      throw new BalsaError('ILLEGAL_STATE', "append needs a producer with acks: 'all' and without a transactionalId");
    }
    const signal = signalOf(options);
    const target = checkPartition({ topic, partition });
    checkOffset(expectedEndOffset, 'expectedEndOffset');
    if (!records.length) throw new RangeError('append needs an array of at least one record');
    for (const record of records) checkTypes(record, CONTENT_FIELDS, 'a field of an appended record');
    const batch = records.map(toWire);
    const bytes = batch.reduce((sum, record) => sum + sizeOf(record), 0);
    return new Promise((resolve, reject) => {
      this.#reserve(topic, partition, bytes, signal, ({ id }) => {
        const appended = this.#writer(target, undefined).append(batch, { expectedEndOffset, topicId: id }, signal);
        resolve(appended.finally(() => this.#buffer.release(bytes)));
      }).catch(reject);
    });
  }

  /**
   * Sends all batches now and waits until every earlier record has completed. See `enqueue` for its errors. A `signal`
   * ends only the wait: delivery continues, and the next `flush` or `close` reports its failures.
   */
  async flush(options?: Cancellable): Promise<void> {
    const signal = signalOf(options);
    await untilCancelled(this.#drain(), signal, () => true);
    if (!this.#unreported) return;
    const { first, count, definitelyNotWritten } = this.#unreported;
    this.#unreported = undefined;
    const message = `${count} enqueued records failed. The first error was: ${first.message}`;
    throw new BalsaError(first.reason, message, { ...first, definitelyNotWritten, cause: first });
  }

  /** Fences earlier producers with this `transactionalId` and aborts their transaction. Call it once. */
  async initTransactions(options?: Cancellable): Promise<void> {
    await this.#transactional('initTransactions').init(options);
  }

  /**
   * Opens a transaction, which all records need from now on. Any record that fails or is cancelled keeps it from
   * committing. With `await using`, the end of the block aborts the transaction unless it was committed.
   */
  beginTransaction(): TransactionScope {
    return this.#transactional('beginTransaction').begin();
  }

  /** Adds a group's offsets to the open transaction. They are committed if and only if it commits. */
  async sendOffsets(offsets: GroupOffsets, options?: Cancellable): Promise<void> {
    await this.#transactional('sendOffsets').sendOffsets(offsets, options);
  }

  /**
   * Flushes and commits. After an `abortable` error, abort. After a `fatal` one, close the producer. After a `TIMEOUT`
   * or `CANCELLED` that is neither, the outcome is unknown: call this method again.
   */
  async commitTransaction(options?: Cancellable): Promise<void> {
    await this.#transactional('commitTransaction').commit(options);
  }

  /** Aborts, and fails the records that were not sent yet. After `TIMEOUT` or `CANCELLED`, call it again. */
  async abortTransaction(options?: Cancellable): Promise<void> {
    await this.#transactional('abortTransaction').abort(options);
  }

  /**
   * Commits the writes of a callback, or aborts them if the callback or the commit fails. If it rejects with an
   * `abortable` error, no further abort is needed. A `signal` cancels the commit, but the call still waits for the
   * callback, whose later writes could otherwise join the next transaction, and for the abort.
   */
  async transaction<T>(writes: () => T | Promise<T>, options?: Cancellable): Promise<T> {
    throwIfCancelled(signalOf(options));
    const scope = this.#transactional('transaction').begin();
    try {
      const result = await writes();
      await scope.commit(options);
      return result;
    } catch (error) {
      await scope[Symbol.asyncDispose]();
      throw error;
    }
  }

  /**
   * Writes records and commits offsets atomically in one request. Use it instead of `initTransactions`, one call at a
   * time. `sequence` must be positive and higher for each new call with this `transactionalId`; after a restart,
   * continue above `lastSequence` of `Admin.describeTransaction`. If the outcome is unknown, repeat the call with the
   * same arguments: it commits at most once. Timestamps default to the broker's time, and records without a key or
   * partition go to a partition chosen by `sequence`.
   */
  async writeTransaction(
    sequence: bigint,
    records: readonly ProducerRecord[],
    offsets?: GroupOffsets,
    options?: Cancellable,
  ): Promise<PartitionOffset[]> {
    const transactions = this.#transactional('writeTransaction');
    transactions.checkUninitialized('writeTransaction');
    return writeTransaction(
      this.#cluster,
      transactions.coordinator,
      sequence,
      records,
      offsets,
      this.#cluster.limits(options),
    );
  }

  /**
   * Aborts an open transaction, flushes and closes the connections. Records that are incomplete after `timeoutMs` fail
   * with `CLOSED`. A `signal` ends only the wait; call `close` again for the outcome.
   */
  close(options?: Cancellable): Promise<void>;
  close(timeoutMs?: number, options?: Cancellable): Promise<void>;
  async close(first: number | Cancellable = Infinity, second?: Cancellable): Promise<void> {
    const [timeoutMs, options] = typeof first === 'object' ? [Infinity, first] : [first, second];
    const signal = signalOf(options);
    const timer = setTimeout(() => this.#cluster.close(), Math.min(duration('timeoutMs', timeoutMs), MAX_INT32));
    this.#closing ??= Promise.resolve(this.#transactions?.abortIfOpen())
      .catch((error: unknown) => this.#cluster.warn(amend(error)))
      .then(() => this.flush())
      .finally(() => this.#cluster.close());
    const closed = this.#closing.finally(() => clearTimeout(timer));
    await untilCancelled(closed, signal, () => true);
  }

  /** Closes the producer, and so never commits a transaction. It does not repeat the error of an earlier `close`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await (this.#closing ? Promise.allSettled([this.#closing]) : this.close());
  }

  #transactional(method: string): Transactions {
    if (this.#closing) throw closedError();
    if (!this.#transactions) throw new BalsaError('ILLEGAL_STATE', `${method} needs the option transactionalId`);
    return this.#transactions;
  }

  async #drain(): Promise<void> {
    this.#flushes++;
    this.#context.ready.notifyAll();
    await Promise.all([...this.#topics.values()].map(({ admissions }) => admissions.drained()));
    await Promise.all([...this.#writers.values()].map((writer) => writer.drained()));
    this.#flushes--;
  }

  /** Validates and copies a record, and adds it to a batch. With `onCancelled`, the signal applies to it there too. */
  async #admit(
    source: ProducerRecord,
    options: Cancellable | undefined,
    complete: PendingRecord['complete'],
    onCancelled?: (error: BalsaError) => void,
  ): Promise<void> {
    if (this.#closing) throw closedError();
    const transaction = this.#transactions?.writable('send');
    const admit = () => {
      const signal = signalOf(options);
      const { topic, partition: explicit } = checkRecord(source);
      const record = toWire(source);
      const bytes = sizeOf(record);
      return this.#reserve(topic, explicit, bytes, signal, ({ partitions }) => {
        const { sticky } = this.#topic(topic);
        const partition =
          explicit ?? (record.hasKey ? partitionForKey(record.key, partitions) : sticky.next(bytes, partitions));
        const withdraw = this.#writer({ topic, partition }, transaction).add({
          record,
          bytes,
          complete: (outcome) => {
            stopListening();
            this.#buffer.release(bytes);
            complete(outcome);
          },
        });
        const stopListening = onAbort(onCancelled && signal, (aborted) => {
          const withdrawn = withdraw();
          if (withdrawn) this.#buffer.release(bytes);
          const error = cancelled(aborted, withdrawn);
          onCancelled?.(transaction?.fail(error) ?? error);
        });
      });
    };
    await (transaction ? transaction.guard(admit) : admit());
  }

  /** Waits for metadata and buffer space, and calls `accept`, which must release the bytes later. */
  #reserve(
    topic: string,
    partition: number | undefined,
    bytes: number,
    signal: AbortSignal | undefined,
    accept: (metadata: Topic) => void,
  ): Promise<void> {
    if (bytes > this.#maxRecordBytes) {
      const message = `A write of ${bytes} bytes exceeds ${this.#maxRecordBytes}, the lower of bufferBytes and 64 MiB`;
      throw new BalsaError('RECORD_TOO_LARGE', message);
    }
    const limits = { deadline: now() + this.#maxBlockMs, signal };
    // A record that waits must not be overtaken.
    return this.#topic(topic).admissions.runUnlessCancelled(signal, async () => {
      const metadata = await this.#cluster.topic(topic, limits, { partition, create: true }).catch((error) => {
        throw amend(error, { definitelyNotWritten: true });
      });
      if (!(await this.#buffer.acquire(bytes, limits, () => this.#context.ready.notifyAll()))) {
        throw new BalsaError(
          'BUFFER_FULL',
          'The buffer stayed full for maxBlockMs. Check the cluster, or raise bufferBytes.',
        );
      }
      accept(metadata);
    });
  }

  #recordFailure(error: BalsaError): void {
    if (!this.#unreported && !this.#transactions) this.#cluster.warn(error);
    this.#unreported ??= { first: error, count: 0, definitelyNotWritten: true };
    this.#unreported.count++;
    this.#unreported.definitelyNotWritten &&= error.definitelyNotWritten;
  }

  async #initProducer(exhausted: bigint | undefined): Promise<bigint> {
    if (this.#producerId !== undefined && this.#producerId !== exhausted) return this.#producerId;
    const deadline = now() + this.#context.deliveryTimeoutMs;
    this.#initializing ??= this.#cluster
      .call(ProduceService.method.initProducer, {}, { deadline })
      .then(
        ({ producerId }) => (this.#producerId = producerId),
        (error: unknown) => Promise.reject(amend(error, { definitelyNotWritten: true })),
      )
      .finally(() => (this.#initializing = undefined));
    return this.#initializing;
  }

  #topic(name: string) {
    let topic = this.#topics.get(name);
    if (!topic) {
      topic = { admissions: new SerialQueue(), sticky: new StickyPartitioner(this.#context.batchBytes) };
      this.#topics.set(name, topic);
    }
    return topic;
  }

  #writer(target: TopicPartition, transaction: Transaction | undefined): PartitionWriter {
    let writer = this.#writers.get(nameOf(target));
    if (!writer) this.#writers.set(nameOf(target), (writer = new PartitionWriter(target, this.#context, transaction)));
    return writer;
  }
}
