import { setImmediate } from 'node:timers/promises';
import { onAbort } from './cancellation.js';
import type { Cluster } from './cluster.js';
import { Reject, RetryAfter, type Delivery } from './delivery.js';
import { BalsaError } from './errors.js';
import { HeldRecords, type Outgoing } from './held-records.js';
import { checkTypes, duration, integer } from './options.js';
import type { Action, QueueCalls } from './queue-calls.js';
import { nameOf } from './records.js';
import { Condition, now } from './sync.js';

/** Short, because stopping awaits the response: a cancelled request could leave records locked. */
const RECEIVE_WAIT_MS = 1_000;
const TICK_MS = 100;

/**
 * Returning accepts the record. `Reject` dead-letters it, and `RetryAfter` releases it with a delay. Any other
 * exception releases it with the group's backoff, and with its message as the reason.
 */
export type QueueHandler = (delivery: Delivery) => unknown;

export interface WorkOptions {
  /** How many handlers run at once, 1 to 1,000. Default: 1. */
  concurrency?: number;
  /** Starts no more handlers. `work` resolves when the running ones have ended and are acknowledged. */
  signal?: AbortSignal | undefined;
  /** How long that may take. Then the remaining locks expire, and `work` rejects with `TIMEOUT`. Default: 30,000. */
  shutdownTimeoutMs?: number;
  /**
   * Called once for a handled delivery whose renewal or acknowledgement has failed for good, so that another consumer
   * may process the record. An exception stops the worker. Default: a warning.
   */
  onLockLost?: (delivery: Delivery, error: BalsaError) => void;
}

/** Runs a handler for each record of a queue, and renews the locks meanwhile. */
export class QueueWorker {
  readonly #cluster: Cluster;
  readonly #calls: QueueCalls;
  readonly #handler: QueueHandler;
  readonly #options: WorkOptions;
  readonly #shutdownTimeoutMs: number;
  readonly #records: HeldRecords;
  readonly #changed = new Condition();
  readonly #stopping = new AbortController();
  readonly #ended = new AbortController();
  #receiving = true;
  /** Calls of `#handleNext` that have not taken their record yet. */
  #scheduled = 0;
  #failure: { error: unknown } | undefined;

  constructor(cluster: Cluster, calls: QueueCalls, handler: QueueHandler, options: WorkOptions) {
    checkTypes(options, {
      concurrency: 'number',
      signal: 'AbortSignal',
      shutdownTimeoutMs: 'number',
      onLockLost: 'function',
    });
    this.#cluster = cluster;
    this.#calls = calls;
    this.#handler = handler;
    this.#options = options;
    this.#shutdownTimeoutMs = duration('shutdownTimeoutMs', options.shutdownTimeoutMs ?? 30_000);
    const concurrency = integer('concurrency', options.concurrency ?? 1, 1, 1_000);
    this.#records = new HeldRecords(concurrency, cluster.limits().deadline - now());
  }

  async run(): Promise<void> {
    const stopListening = onAbort(this.#options.signal, () => this.stop());
    for (const loop of [this.#receive(), this.#acknowledge(), this.#renewAndRetry()]) this.#guard(loop);
    await pause(Infinity, this.#stopping.signal);
    stopListening();
    await pause(this.#shutdownTimeoutMs, this.#ended.signal);
    this.#ended.abort();
    if (this.#failure) throw this.#failure.error;
    if (this.#records.size > 0) {
      const message = `The worker stopped with ${this.#records.size} unacknowledged records. Raise shutdownTimeoutMs.`;
      throw new BalsaError('TIMEOUT', message, { definitelyNotWritten: false });
    }
  }

  stop(): void {
    this.#stopping.abort();
    this.#records.stopping = true;
    this.#advance();
  }

  async #receive(): Promise<void> {
    const { signal } = this.#stopping;
    for (let failures = 0; !signal.aborted;) {
      if (this.#records.demand === 0) {
        await this.#nextChange(signal);
        continue;
      }
      this.#records.requesting = true;
      try {
        const deliveries = await this.#calls.receive(this.#records.demand, RECEIVE_WAIT_MS, {
          signal: this.#ended.signal,
          concurrent: true,
        });
        for (const delivery of deliveries) this.#records.add(delivery, now());
        failures = 0;
      } catch (error) {
        if (!(error instanceof BalsaError && error.retriable)) this.#fail(error);
        await pause(Math.min(++failures * TICK_MS, 1_000), signal);
      }
      this.#records.requesting = false;
      this.#advance();
    }
    this.#receiving = false;
    this.#advance();
  }

  async #handleNext(): Promise<void> {
    this.#scheduled++;
    // Lets renewals and acknowledgements pass between handlers that never wait.
    await setImmediate();
    this.#scheduled--;
    const startedAt = now();
    const held = this.#ended.signal.aborted ? undefined : this.#records.start(startedAt);
    if (held) this.#records.finish(held, await this.#outcome(held.delivery), startedAt, now());
    this.#advance();
  }

  async #outcome(delivery: Delivery): Promise<Action> {
    try {
      await this.#handler(delivery);
      return { type: 'accept' };
    } catch (error) {
      const reason = reasonOf(error);
      if (error instanceof Reject) return { type: 'reject', reason };
      if (error instanceof RetryAfter) return { type: 'release', reason, delayMs: error.delayMs };
      const message = `The handler failed on ${describe(delivery)}: ${reason}`;
      this.#callBack(() => this.#cluster.warn(new BalsaError('HANDLER_FAILED', message, { cause: error })));
      return { type: 'release', reason };
    }
  }

  async #acknowledge(): Promise<void> {
    while (!this.#ended.signal.aborted) {
      const batch = this.#records.takeUnsent();
      await (batch.length > 0 ? this.#send(batch) : this.#nextChange(this.#ended.signal));
    }
  }

  /** Retries take this path, so that an unavailable partition does not hold up the outcomes of the others. */
  async #renewAndRetry(): Promise<void> {
    while (!this.#ended.signal.aborted) {
      this.#advance();
      const lapsed = this.#records.takeLapsed(now());
      if (lapsed > 0) {
        const message =
          `Returned ${lapsed} records unprocessed, because their locks may have expired. If this repeats, ` +
          'the network or this process is too slow; raise share.record.lock.duration.ms.';
        this.#callBack(() => this.#cluster.warn(new BalsaError('TIMEOUT', message)));
      }
      const batch = this.#records.takeDue(now());
      if (batch.length > 0) await this.#send(batch);
      await pause(TICK_MS, this.#ended.signal);
    }
  }

  async #send(batch: Outgoing[]): Promise<void> {
    const acknowledgements = batch.map(({ held, action }) => ({ ...action, receipt: held.delivery.receipt }));
    const { errors, lockMs } = await this.#calls.acknowledge(acknowledgements, this.#ended.signal);
    for (const [index, sent] of batch.entries()) {
      const error = errors[index];
      if (this.#records.settle(sent, error, lockMs, now())) {
        this.#callBack(() => this.#reportLost(sent.held.delivery, error!));
      }
    }
    this.#advance();
  }

  #reportLost(delivery: Delivery, error: BalsaError): void {
    if (this.#options.onLockLost) return this.#options.onLockLost(delivery, error);
    this.#cluster.warn(new BalsaError(error.reason, `Lost the lock of ${describe(delivery)}: ${error.message}`, error));
  }

  /** A failure stops the worker in order, so that the other records keep their outcomes. */
  #callBack(callback: () => void): void {
    try {
      callback();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Starts what a change of the records allows. */
  #advance(): void {
    if (!this.#receiving && this.#records.size === 0) this.#ended.abort();
    if (this.#ended.signal.aborted) return;
    this.#records.advance(now());
    while (this.#scheduled < this.#records.startable) this.#guard(this.#handleNext());
    this.#changed.notifyAll();
  }

  /** Also waits for the other changes in this iteration of the event loop, so that they share a request. */
  async #nextChange(signal: AbortSignal): Promise<void> {
    await this.#changed.wait(Infinity, signal);
    await setImmediate();
  }

  #guard(task: Promise<void>): void {
    task.catch((error: unknown) => {
      this.#fail(error);
      this.#ended.abort();
    });
  }

  #fail(error: unknown): void {
    if (!this.#ended.signal.aborted) this.#failure ??= { error };
    this.stop();
  }
}

async function pause(ms: number, signal: AbortSignal): Promise<void> {
  const deadline = now() + ms;
  while (!signal.aborted && now() < deadline) await new Condition().wait(deadline, signal);
}

/** A handler can throw any value, also one that cannot be converted to a string. */
function reasonOf(error: unknown): string {
  try {
    return String(error instanceof Error ? error.message || error.name : error);
  } catch {
    return 'an error without a message';
  }
}

function describe({ record, deliveryCount }: Delivery): string {
  return `delivery ${deliveryCount} of ${nameOf(record)}@${record.offset}`;
}
