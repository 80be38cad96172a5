import { Cluster } from './cluster.js';
import { amend, BalsaError, closedError } from './errors.js';
import { AckLevel } from './gen/balsa/v1/common_pb.js';
import { ProduceService } from './gen/balsa/v1/produce_pb.js';
import { checkOptions, duration, integer, MAX_INT32, oneOf, type ClientOptions } from './options.js';
import { PartitionWriter, type PendingRecord, type WriterContext } from './partition-writer.js';
import { partitionForKey, StickyPartitioner } from './partitioner.js';
import { MAX_REQUEST_BYTES, nameOf, sizeOf, toWire } from './records.js';
import type { GroupOffsets, PartitionOffset, ProducerRecord, RecordMetadata, TopicPartition } from './records.js';
import { Condition, now, Semaphore, SerialQueue } from './sync.js';
import type { Transaction } from './transaction.js';
import { Transactions } from './transactions.js';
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
export class Producer {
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
    this.#transactions = new Transactions(this.#cluster, options.transactionalId, timeoutMs, async () => {
      await this.#drain();
      // The commit reports failed records, and sequences restart in each transaction.
      this.#unreported = undefined;
      this.#writers.clear();
    });
  }

  /**
   * Writes a record and resolves when it is acknowledged. Concurrent calls share batches. If it rejects with a
   * `BalsaError`, `definitelyNotWritten` tells whether sending the record again could duplicate it.
   */
  send(record: ProducerRecord): Promise<RecordMetadata> {
    return new Promise((resolve, reject) => {
      this.#admit(record, (outcome) => (outcome instanceof BalsaError ? reject(outcome) : resolve(outcome))).catch(
        reject,
      );
    });
  }

  /**
   * Resolves as soon as the record is in the buffer, and waits while the buffer is full. Await it in a loop for high
   * throughput with backpressure. If it rejects, the record was not accepted. Otherwise the outcome goes to the
   * callback; without one, the next `flush` or `close` rejects if the record failed.
   */
  enqueue(record: ProducerRecord, callback?: DeliveryCallback): Promise<void> {
    return this.#admit(record, (outcome) => {
      try {
        if (!(outcome instanceof BalsaError)) callback?.(null, outcome);
        else if (callback) callback(outcome, undefined);
        else this.#recordFailure(outcome);
      } catch (cause) {
        this.#cluster.warn(new BalsaError('INTERNAL', `A delivery callback threw ${cause}`, { cause }));
      }
    });
  }

  /** Sends all batches now and waits until every earlier record has completed. See `enqueue` for its errors. */
  async flush(): Promise<void> {
    await this.#drain();
    if (!this.#unreported) return;
    const { first, count, definitelyNotWritten } = this.#unreported;
    this.#unreported = undefined;
    const message = `${count} enqueued records failed. The first error was: ${first.message}`;
    throw new BalsaError(first.reason, message, { ...first, definitelyNotWritten, cause: first });
  }

  /** Fences earlier producers with this `transactionalId` and aborts their transaction. Call it once. */
  async initTransactions(): Promise<void> {
    await this.#transactional('initTransactions').init();
  }

  /** Opens a transaction, which all records need from now on. Any record that fails keeps it from committing. */
  beginTransaction(): void {
    this.#transactional('beginTransaction').begin();
  }

  /** Adds a group's offsets to the open transaction. They are committed if and only if it commits. */
  async sendOffsets(offsets: GroupOffsets): Promise<void> {
    await this.#transactional('sendOffsets').sendOffsets(offsets);
  }

  /**
   * Flushes and commits. After an `abortable` error, abort. After a `fatal` one, close the producer. After a `TIMEOUT`
   * that is neither, the outcome is unknown: call this method again.
   */
  async commitTransaction(): Promise<void> {
    await this.#transactional('commitTransaction').commit();
  }

  /** Aborts, and fails the records that were not sent yet. After a `TIMEOUT`, call it again. */
  async abortTransaction(): Promise<void> {
    await this.#transactional('abortTransaction').abort();
  }

  /**
   * Commits the writes of a callback, or aborts them if the callback or the commit fails. If it rejects with an
   * `abortable` error, no further abort is needed.
   */
  async transaction<T>(writes: () => T | Promise<T>): Promise<T> {
    const transactions = this.#transactional('transaction');
    transactions.begin();
    try {
      const result = await writes();
      await transactions.commit();
      return result;
    } catch (error) {
      await transactions.abortIfOpen();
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
  ): Promise<PartitionOffset[]> {
    const transactions = this.#transactional('writeTransaction');
    transactions.checkUninitialized('writeTransaction');
    return writeTransaction(this.#cluster, transactions.id, sequence, records, offsets);
  }

  /**
   * Aborts an open transaction, flushes and closes the connections. Records that are incomplete after `timeoutMs` fail
   * with `CLOSED`.
   */
  async close(timeoutMs = Infinity): Promise<void> {
    const timer = setTimeout(() => this.#cluster.close(), Math.min(duration('timeoutMs', timeoutMs), MAX_INT32));
    this.#closing ??= Promise.resolve(this.#transactions?.abortIfOpen())
      .catch((error: unknown) => this.#cluster.warn(amend(error)))
      .then(() => this.flush())
      .finally(() => this.#cluster.close());
    await this.#closing.finally(() => clearTimeout(timer));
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

  async #admit(source: ProducerRecord, complete: PendingRecord['complete']): Promise<void> {
    if (this.#closing) throw closedError();
    const transaction = this.#transactions?.writable('send');
    // The transaction fails before a commit can pass this record, even if the caller does not await it.
    const fail = (error: unknown): never => {
      const failure = transaction?.fail(error);
      throw failure && error instanceof BalsaError ? failure : error;
    };
    let append: () => Promise<void>;
    try {
      append = this.#prepare(source, complete, transaction);
    } catch (error) {
      return fail(error);
    }
    // A record that waits for metadata or space must not be overtaken.
    await this.#topic(source.topic).admissions.run(() => append().catch(fail));
  }

  /** Validates and copies a record. Returns the task that adds it to a batch. */
  #prepare(
    source: ProducerRecord,
    complete: PendingRecord['complete'],
    transaction: Transaction | undefined,
  ): () => Promise<void> {
    const { topic, partition: explicit } = source;
    if (typeof topic !== 'string') throw new TypeError('topic must be a string');
    if (explicit !== undefined) integer('partition', explicit, 0, MAX_INT32);
    const record = toWire(source);
    const bytes = sizeOf(record);
    if (bytes > this.#maxRecordBytes) {
      const message = `A record of ${bytes} bytes exceeds ${this.#maxRecordBytes}, the lower of bufferBytes and 8 MiB`;
      throw new BalsaError('RECORD_TOO_LARGE', message);
    }
    const deadline = now() + this.#maxBlockMs;
    const { sticky } = this.#topic(topic);
    return async () => {
      const { partitions } = await this.#cluster
        .topic(topic, deadline, { partition: explicit, create: true })
        .catch((error) => {
          throw amend(error, { definitelyNotWritten: true });
        });
      if (!(await this.#buffer.acquire(bytes, deadline, () => this.#context.ready.notifyAll()))) {
        throw new BalsaError(
          'BUFFER_FULL',
          'The buffer stayed full for maxBlockMs. Check the cluster, or raise bufferBytes.',
        );
      }
      const partition =
        explicit ?? (record.hasKey ? partitionForKey(record.key, partitions) : sticky.next(bytes, partitions));
      this.#writer({ topic, partition }, transaction).append({
        record,
        bytes,
        complete: (outcome) => {
          this.#buffer.release(bytes);
          complete(outcome);
        },
      });
    };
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
