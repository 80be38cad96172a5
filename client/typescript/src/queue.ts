import type { Cancellable } from './cancellation.js';
import { Cluster } from './cluster.js';
import type { Acknowledgement, Delivery } from './delivery.js';
import { hasReason, type BalsaError } from './errors.js';
import { QueueStart } from './gen/balsa/v1/queue_pb.js';
import { checkOptions, checkType, checkTypes, duration, integer, oneOf, type ClientOptions } from './options.js';
import { checkAcknowledgement, QueueCalls } from './queue-calls.js';
import { QueueWorker, type QueueHandler, type WorkOptions } from './queue-worker.js';
import { now } from './sync.js';

const MAX_RECORDS = 10_000;
/** Bounds the time that a long wait spends on a frozen broker. */
const MAX_WAIT_MS = 5_000;
const STARTS = { earliest: QueueStart.EARLIEST, latest: QueueStart.LATEST };

export interface QueueConsumerOptions extends ClientOptions {
  /** The share group, whose options govern locks, retries, order and dead-letter records. */
  groupId: string;
  topic: string;
  /** Where the queue starts if this client creates it. Default: the group's `share.auto.offset.reset`. */
  start?: 'earliest' | 'latest';
}

export interface ReceiveOptions extends Cancellable {
  /** 1 to 10,000. Default: 1. */
  maxRecords?: number;
  /** How long to wait for the first record. Default: 0. */
  waitMs?: number;
}

/** Consumes one topic as a queue of a share group. The first receive creates the queue. Calls may overlap. */
export class QueueConsumer implements AsyncDisposable {
  readonly #cluster: Cluster;
  readonly #calls: QueueCalls;
  readonly #workers = new Map<QueueWorker, Promise<void>>();

  constructor(options: QueueConsumerOptions) {
    checkOptions(options, { groupId: 'string', topic: 'string', start: 'string' });
    checkType('groupId', options.groupId, 'string');
    checkType('topic', options.topic, 'string');
    const start =
      options.start == null ? QueueStart.UNSPECIFIED : STARTS[oneOf('start', options.start, ['earliest', 'latest'])];
    this.#cluster = new Cluster(options);
    this.#calls = new QueueCalls(this.#cluster, { group: options.groupId, topic: options.topic, start });
  }

  /** Locks and returns available records. The locks are not renewed. A cancelled call may leave records locked. */
  async receive(options: ReceiveOptions = {}): Promise<Delivery[]> {
    checkTypes(options, { maxRecords: 'number', waitMs: 'number', signal: 'AbortSignal' });
    const { signal } = options;
    const maxRecords = integer('maxRecords', options.maxRecords ?? 1, 1, MAX_RECORDS);
    const until = now() + duration('waitMs', options.waitMs ?? 0);
    for (;;) {
      const received = await this.#cluster.retry(this.#cluster.limits({ signal }), () =>
        this.#calls.receive(maxRecords, Math.max(0, Math.min(Math.ceil(until - now()), MAX_WAIT_MS)), { signal }),
      );
      if (received.length > 0 || now() >= until) return received.map(({ delivery }) => delivery);
    }
  }

  /** Commits one acknowledgement. Rejects with `STALE_RECEIPT` if the delivery no longer holds its record. */
  async acknowledge(acknowledgement: Acknowledgement, options?: Cancellable): Promise<void> {
    const [error] = await this.acknowledgeAll([acknowledgement], options);
    if (error) throw error;
  }

  /** Commits any number of acknowledgements. Resolves to the error of each, or undefined, in order. */
  async acknowledgeAll(
    acknowledgements: readonly Acknowledgement[],
    options?: Cancellable,
  ): Promise<(BalsaError | undefined)[]> {
    acknowledgements.forEach(checkAcknowledgement);
    const limits = this.#cluster.limits(options);
    const errors: (BalsaError | undefined)[] = [];
    let open = [...acknowledgements.entries()];
    if (open.length === 0) return errors;
    try {
      await this.#cluster.retry(limits, async () => {
        const batch = open.map(([, acknowledgement]) => acknowledgement);
        const { errors: results } = await this.#calls.acknowledge(batch, limits.signal);
        open.forEach(([index], position) => (errors[index] = results[position]));
        open = open.filter(([index]) => errors[index]?.retriable);
        if (open.length > 0) throw results.find((error) => error?.retriable);
      });
    } catch (error) {
      if (!hasReason(error, 'TIMEOUT')) throw error;
      for (const [index] of open) errors[index] = error as BalsaError;
    }
    return errors;
  }

  /**
   * Runs the handler for each record, and renews the locks meanwhile, until the signal aborts or the consumer closes.
   * Outlasts broker outages, and rejects on a permanent error, such as a denied or deleted topic.
   */
  async work(handler: QueueHandler, options: WorkOptions = {}): Promise<void> {
    checkType('handler', handler, 'function');
    const worker = new QueueWorker(this.#cluster, this.#calls, handler, options);
    const running = worker.run();
    this.#workers.set(worker, running);
    await running.finally(() => this.#workers.delete(worker));
  }

  /** Stops the workers as their signals do, waits for them and disconnects. A handler must not await it. */
  async close(): Promise<void> {
    for (const worker of this.#workers.keys()) worker.stop();
    await Promise.allSettled(this.#workers.values());
    this.#cluster.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
