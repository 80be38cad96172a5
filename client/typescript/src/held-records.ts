import type { Acknowledgement, Delivery } from './delivery.js';
import type { BalsaError } from './errors.js';

/** The prefetch is what the handlers finish in this time. */
const PREFETCH_MS = 50;
const MAX_WAITING_MS = 1_000;
const MAX_UNCONFIRMED = 1_000;

export interface Held {
  readonly delivery: Delivery;
  readonly receivedAt: number;
  renewAt: number;
  finished?: true;
  lost?: true;
}

export interface Outgoing {
  readonly held: Held;
  readonly outcome: Omit<Acknowledgement, 'receipt'>;
  readonly since: number;
}

/** The deliveries of a worker, from their arrival until their outcome is confirmed. Has no clock or I/O. */
export class HeldRecords {
  /** Whether a receive is in flight. */
  requesting = false;
  readonly #concurrency: number;
  readonly #retryForMs: number;
  readonly #all = new Set<Held>();
  readonly #waiting = new Set<Held>();
  readonly #finished: Outgoing[] = [];
  readonly #retries: Outgoing[] = [];
  #running = 0;
  #meanHandlerMs: number | undefined;

  constructor(concurrency: number, retryForMs: number) {
    this.#concurrency = concurrency;
    this.#retryForMs = retryForMs;
  }

  get size(): number {
    return this.#all.size;
  }

  /** How many records to receive; 0 until a request is worthwhile. */
  get demand(): number {
    const wanted = Math.floor((this.#concurrency * PREFETCH_MS) / (this.#meanHandlerMs ?? Infinity));
    const prefetch = Math.min(wanted, Math.max(32, 4 * this.#concurrency));
    const unfinished = this.#running + this.#waiting.size;
    const room = this.#concurrency + prefetch - unfinished;
    return room > prefetch / 4 && this.size - unfinished < MAX_UNCONFIRMED ? room : 0;
  }

  add(delivery: Delivery, now: number): void {
    const held = { delivery, receivedAt: now, renewAt: now + delivery.lockMs / 3 };
    this.#all.add(held);
    this.#waiting.add(held);
  }

  start(): Held | undefined {
    const [held] = this.#waiting;
    if (!held || this.#running >= this.#concurrency) return undefined;
    this.#waiting.delete(held);
    this.#running++;
    return held;
  }

  finish(held: Held, outcome: Outgoing['outcome'], startedAt: number, now: number): void {
    this.#running--;
    const tookMs = now - startedAt;
    this.#meanHandlerMs = (7 * (this.#meanHandlerMs ?? tookMs) + tookMs) / 8;
    held.finished = true;
    // Also after a failed renewal: an accept succeeds until the record is delivered again.
    this.#finished.push({ held, outcome, since: now });
  }

  takeFinished(): Outgoing[] {
    return this.#finished.splice(0);
  }

  /** Returns the retries, the renewals that are due, and the releases of records that have waited too long. */
  takeDue(now: number): Outgoing[] {
    const due = this.#retries.splice(0);
    for (const held of this.#waiting) {
      // A later delivery may be the last, and releasing it would dead-letter the record.
      if (now - held.receivedAt < MAX_WAITING_MS || held.delivery.deliveryCount > 1) continue;
      this.#meanHandlerMs = undefined;
      // A request in flight would receive the record again.
      if (this.requesting) break;
      this.#waiting.delete(held);
      held.finished = true;
      due.push({ held, outcome: { type: 'release', reason: 'the worker was busy', delayMs: 0 }, since: now });
    }
    for (const held of this.#all) {
      if (!held.finished && !held.lost && now >= held.renewAt)
        due.push({ held, outcome: { type: 'renew' }, since: now });
    }
    return due;
  }

  /** Applies the result of an attempt, and returns whether to report a lost lock. */
  settle(sent: Outgoing, error: BalsaError | undefined, lockMs: number, now: number): boolean {
    const { held } = sent;
    if (sent.outcome.type === 'renew') {
      if (!error) held.renewAt = sent.since + lockMs / 3;
      // The record's own outcome may have overtaken the renewal.
      if (!error || error.retriable || held.finished) return false;
      if (this.#waiting.delete(held)) this.#all.delete(held);
      held.lost = true;
      return true;
    }
    if (error?.retriable && now - sent.since < this.#retryForMs) {
      this.#retries.push(sent);
      return false;
    }
    this.#all.delete(held);
    return error !== undefined && !held.lost;
  }
}
