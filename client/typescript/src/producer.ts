import { Cluster } from './cluster.js';
import { amend, BalsaError, closedError } from './errors.js';
import { AckLevel } from './gen/balsa/v1/common_pb.js';
import { ProduceService } from './gen/balsa/v1/produce_pb.js';
import { duration, integer, MAX_INT32, oneOf, type ClientOptions } from './options.js';
import { PartitionWriter, type PendingRecord, type WriterContext } from './partition-writer.js';
import { partitionForKey, StickyPartitioner } from './partitioner.js';
import { nameOf, sizeOf, toWire, type ProducerRecord, type RecordMetadata, type TopicPartition } from './records.js';
import { Condition, now, Semaphore, SerialQueue } from './sync.js';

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
}

/** Receives either an error or the metadata. Callbacks for one partition run in the order of the records. */
export type DeliveryCallback = (
  ...outcome: [error: BalsaError, metadata: undefined] | [error: null, metadata: RecordMetadata]
) => void;

const ACK_LEVELS = { all: AckLevel.QUORUM, leader: AckLevel.LEADER, none: AckLevel.NONE };
/** Brokers reject a larger request at the transport, which would leave its outcome unknown. */
const MAX_BATCH_BYTES = 8 << 20;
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
  #producerId: bigint | undefined;
  #initializing: Promise<bigint> | undefined;
  #flushes = 0;
  #unreported: { first: BalsaError; count: number; definitelyNotWritten: boolean } | undefined;
  #closing: Promise<void> | undefined;

  /** Validates the options. The first record opens the connections. */
  constructor(options: ProducerOptions) {
    const bufferBytes = integer('bufferBytes', options.bufferBytes ?? 32 << 20, 1);
    const lingerMs = duration('lingerMs', options.lingerMs ?? 5);
    const deliveryTimeoutMs = duration('deliveryTimeoutMs', options.deliveryTimeoutMs ?? 120_000);
    if (deliveryTimeoutMs <= lingerMs) throw new RangeError('deliveryTimeoutMs must be greater than lingerMs');
    this.#cluster = new Cluster(options);
    this.#buffer = new Semaphore(bufferBytes);
    this.#maxRecordBytes = Math.min(bufferBytes, MAX_BATCH_BYTES);
    this.#maxBlockMs = duration('maxBlockMs', options.maxBlockMs ?? 60_000);
    this.#context = {
      cluster: this.#cluster,
      acks: ACK_LEVELS[oneOf('acks', options.acks ?? 'all', ['all', 'leader', 'none'])],
      batchBytes: integer('batchBytes', options.batchBytes ?? 256 << 10, 1, MAX_BATCH_BYTES),
      lingerMs,
      deliveryTimeoutMs,
      requests: new Semaphore(MAX_REQUESTS_IN_FLIGHT),
      ready: new Condition(),
      urgent: () => this.#flushes > 0 || this.#buffer.contended,
      producerId: (exhausted) => this.#initProducer(exhausted),
    };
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
    this.#flushes++;
    this.#context.ready.notifyAll();
    await Promise.all([...this.#topics.values()].map(({ admissions }) => admissions.drained()));
    await Promise.all([...this.#writers.values()].map((writer) => writer.drained()));
    this.#flushes--;
    if (!this.#unreported) return;
    const { first, count, definitelyNotWritten } = this.#unreported;
    this.#unreported = undefined;
    const message = `${count} enqueued records failed. The first error was: ${first.message}`;
    throw new BalsaError(first.reason, message, { ...first, definitelyNotWritten, cause: first });
  }

  /** Flushes and closes the connections. Records that are incomplete after `timeoutMs` fail with `CLOSED`. */
  async close(timeoutMs = Infinity): Promise<void> {
    const timer = setTimeout(() => this.#cluster.close(), Math.min(duration('timeoutMs', timeoutMs), MAX_INT32));
    this.#closing ??= this.flush().finally(() => this.#cluster.close());
    await this.#closing.finally(() => clearTimeout(timer));
  }

  async #admit(source: ProducerRecord, complete: PendingRecord['complete']): Promise<void> {
    if (this.#closing) throw closedError();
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
    const { admissions, sticky } = this.#topic(topic);
    // A record that waits for metadata or space must not be overtaken.
    await admissions.run(async () => {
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
      this.#writer({ topic, partition }).append({
        record,
        bytes,
        complete: (outcome) => {
          this.#buffer.release(bytes);
          complete(outcome);
        },
      });
    });
  }

  #recordFailure(error: BalsaError): void {
    if (!this.#unreported) this.#cluster.warn(error);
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

  #writer(target: TopicPartition): PartitionWriter {
    let writer = this.#writers.get(nameOf(target));
    if (!writer) this.#writers.set(nameOf(target), (writer = new PartitionWriter(target, this.#context)));
    return writer;
  }
}
