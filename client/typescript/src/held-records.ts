import type { Delivery } from './delivery.js';
import type { BalsaError } from './errors.js';
import type { Action, Received } from './queue-calls.js';

/** The prefetch is what the handlers finish in this time plus two round trips. */
const PREFETCH_MS = 50;
const MAX_PREFETCH_MS = 500;
/** From this round trip on, small responses would limit the rate. */
const LONG_LINK_MS = 20;
const LONG_LINK_RECORDS = 1_000;
const MAX_WAITING_MS = 1_000;
const MAX_UNCONFIRMED = 1_000;
const LAPSE_REPORT_INTERVAL_MS = 10_000;

/** The steps of a record that runs alone. In all but the first, no other record is received or started. */
type Isolation =
  /** There is no such record, or it has been running for a lock duration. */
  | 'none'
  /** The other records end and their outcomes are confirmed, for up to a lock duration. */
  | 'draining'
  /** START is not confirmed yet. */
  | 'starting'
  | 'ready'
  /** Lasts until the outcome is confirmed, because a crash would dead-letter the record until then. */
  | 'ending';

export interface Held {
  readonly delivery: Delivery;
  readonly receivedAt: number;
  lockedAt: number;
  lockMs: number;
  started?: true;
  finished?: true;
  lost?: true;
}

export interface Outgoing {
  readonly held: Held;
  readonly action: Action;
  /** A time before the first attempt was sent. */
  readonly since: number;
}

/**
 * The deliveries of a worker, from their arrival until their outcome is confirmed. Has no clock or I/O. The owner calls
 * `advance` after each change, and periodically.
 */
export class HeldRecords {
  /** Whether a receive is in flight. */
  requesting = false;
  /** Once set, records that have not started are returned. */
  stopping = false;
  readonly #concurrency: number;
  readonly #retryForMs: number;
  readonly #all = new Set<Held>();
  readonly #waiting = new Set<Held>();
  /** Deliveries with `runAlone` that wait until `#alone` has ended. */
  readonly #waitingToRunAlone = new Set<Held>();
  /** Until their return has been tried once, a receive could take them again and use up a delivery. */
  readonly #returning = new Set<Held>();
  readonly #unsent: Outgoing[] = [];
  readonly #retries: Outgoing[] = [];
  #running = 0;
  /** Of the last receive, without its wait for records. */
  #roundTripMs = 0;
  #meanHandlerMs: number | undefined;
  #alone: Held | undefined;
  #isolation: Isolation = 'none';
  #isolationTimeoutAt = 0;
  #lapsed = 0;
  #reportLapsesAt = -Infinity;

  constructor(concurrency: number, retryForMs: number) {
    this.#concurrency = concurrency;
    this.#retryForMs = retryForMs;
  }

  get size(): number {
    return this.#all.size;
  }

  /** How many records to receive; 0 until a request is worthwhile. */
  get demand(): number {
    if (this.#isolation !== 'none' || this.#returning.size > 0) return 0;
    const prefetchMs = Math.min(PREFETCH_MS + 2 * this.#roundTripMs, MAX_PREFETCH_MS);
    const wanted = Math.floor((this.#concurrency * prefetchMs) / (this.#meanHandlerMs ?? Infinity));
    const limit = Math.max(this.#roundTripMs < LONG_LINK_MS ? 32 : LONG_LINK_RECORDS, 4 * this.#concurrency);
    const prefetch = Math.min(wanted, limit);
    const unfinished = this.#running + this.#waiting.size;
    const room = this.#concurrency + prefetch - unfinished;
    return room > prefetch / 4 && this.size - unfinished < MAX_UNCONFIRMED ? room : 0;
  }

  /** How many handlers could start now. */
  get startable(): number {
    return this.#isolation === 'ready' ? 1 : Math.min(this.#waiting.size, this.#concurrency - this.#running);
  }

  add({ delivery, runAlone, lockedAt }: Received, now: number): void {
    const held = { delivery, receivedAt: now, lockedAt, lockMs: delivery.lockMs };
    this.#roundTripMs = Math.max(0, now - lockedAt);
    this.#all.add(held);
    (runAlone ? this.#waitingToRunAlone : this.#waiting).add(held);
  }

  /** Returns the records that must not start to the broker, and takes the next step of a record that runs alone. */
  advance(now: number): void {
    const [next] = this.#waitingToRunAlone;
    if (next && !this.#alone) {
      this.#waitingToRunAlone.delete(next);
      this.#alone = next;
      this.#isolate('draining', next, now);
    }
    if (this.#isolation === 'ending' && now >= this.#isolationTimeoutAt) this.#isolation = 'none';
    for (const held of this.#waiting) {
      if (!this.#mustReturn(held, MAX_WAITING_MS, now)) break;
      this.#giveBack(held, now);
    }
    for (const held of this.#waitingToRunAlone) {
      if (!this.#mustReturn(held, held.lockMs, now)) break;
      this.#giveBack(held, now);
    }
    if (this.#alone && !this.#alone.started && !this.#alone.finished) this.#prepareAlone(this.#alone, now);
  }

  /** Returns a record that is certainly locked, for a handler that starts at once. */
  start(now: number): Held | undefined {
    this.advance(now);
    const [held] = this.#isolation === 'ready' ? [this.#alone] : this.#waiting;
    if (!held || this.startable === 0) return undefined;
    if (held === this.#alone) this.#isolate('ending', held, now);
    this.#waiting.delete(held);
    this.#running++;
    held.started = true;
    return held;
  }

  finish(held: Held, outcome: Action, startedAt: number, now: number): void {
    this.#running--;
    const tookMs = now - startedAt;
    this.#meanHandlerMs = (7 * (this.#meanHandlerMs ?? tookMs) + tookMs) / 8;
    held.finished = true;
    // Also after a failed renewal: an accept succeeds until the record is delivered again.
    this.#unsent.push({ held, action: outcome, since: now });
  }

  /** Returns the outcomes, returns and starts that have not been tried yet. */
  takeUnsent(): Outgoing[] {
    return this.#unsent.splice(0);
  }

  /** Returns the renewals that are due, and the retries. */
  takeDue(now: number): Outgoing[] {
    return [...this.#all]
      .filter((held) => !held.finished && !held.lost && now >= held.lockedAt + held.lockMs / 3)
      .map((held): Outgoing => ({ held, action: { type: 'renew' }, since: now }))
      .concat(this.#retries.splice(0));
  }

  /** Returns how many records were returned because their locks may have expired, or 0 if it is too soon to ask. */
  takeLapsed(now: number): number {
    const count = this.#lapsed;
    if (count === 0 || now < this.#reportLapsesAt) return 0;
    this.#lapsed = 0;
    this.#reportLapsesAt = now + LAPSE_REPORT_INTERVAL_MS;
    return count;
  }

  /** Applies the result of an attempt, and returns whether to report the lost lock of a record that has started. */
  settle(sent: Outgoing, error: BalsaError | undefined, lockMs: number, now: number): boolean {
    const { held, action } = sent;
    if (action.type === 'renew' || action.type === 'start') {
      // The record's own outcome may have overtaken the renewal.
      return !held.finished && this.#settleRenewal(sent, error, lockMs, now);
    }
    this.#returning.delete(held);
    if (error?.retriable && now - sent.since < this.#retryForMs) {
      this.#retries.push(sent);
      return false;
    }
    this.#all.delete(held);
    if (held === this.#alone) {
      this.#alone = undefined;
      this.#isolation = 'none';
    }
    return error !== undefined && held.started === true && !held.lost;
  }

  #settleRenewal(sent: Outgoing, error: BalsaError | undefined, lockMs: number, now: number): boolean {
    const { held, action, since } = sent;
    if (!error) {
      if (since >= held.lockedAt) [held.lockedAt, held.lockMs] = [since, lockMs];
      if (action.type === 'start') this.#isolation = 'ready';
    } else if (error.retriable) {
      if (action.type === 'start') this.#retries.push(sent);
    } else if (held.started) {
      held.lost = true;
      return true;
    } else {
      // A return still saves the delivery, unless the record has been delivered again.
      this.#giveBack(held, now);
    }
    return false;
  }

  #mustReturn(held: Held, maxWaitingMs: number, now: number): boolean {
    if (this.stopping || this.#isolation !== 'none' || mayHaveExpired(held, now)) return true;
    if (now - held.receivedAt < maxWaitingMs) return false;
    this.#meanHandlerMs = undefined;
    // A request in flight would receive the record again.
    return !this.requesting;
  }

  #prepareAlone(held: Held, now: number): void {
    const hasDrained =
      this.#isolation === 'draining' && !this.requesting && (this.size === 1 || now >= this.#isolationTimeoutAt);
    if (this.stopping || mayHaveExpired(held, now) || (hasDrained && this.#running === this.#concurrency)) {
      this.#giveBack(held, now);
    } else if (hasDrained) {
      this.#isolation = 'starting';
      this.#unsent.push({ held, action: { type: 'start' }, since: now });
    }
  }

  #isolate(step: Isolation, held: Held, now: number): void {
    this.#isolation = step;
    this.#isolationTimeoutAt = now + held.lockMs;
  }

  #giveBack(held: Held, now: number): void {
    if (mayHaveExpired(held, now)) this.#lapsed++;
    if (held === this.#alone) this.#isolate('ending', held, now);
    this.#meanHandlerMs = undefined;
    held.finished = true;
    this.#waiting.delete(held);
    this.#waitingToRunAlone.delete(held);
    this.#returning.add(held);
    this.#unsent.push({ held, action: { type: 'return' }, since: now });
  }
}

/** The last tenth of the lock is a margin for clocks that run at different rates. */
function mayHaveExpired({ lockedAt, lockMs }: Held, now: number): boolean {
  return now >= lockedAt + 0.9 * lockMs;
}
