import { BalsaError } from './errors.js';
import { now } from './sync.js';

const STALL_MS = 30_000;
const CHECK_MS = 1_000;

/** The owner of the work keeps these current. */
export interface Attempts {
  broker?: string;
  error?: BalsaError;
}

interface Work extends Attempts {
  readonly subject: string;
  readonly since: number;
  readonly remains: () => boolean;
  named?: true;
}

/** Warns of partitions, groups and queues that have work but get no successful response. */
export class Progress {
  readonly #warn: (warning: BalsaError) => void;
  readonly #pending = new Map<string, Work>();
  #warnAt = 0;
  #timer: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(warn: (warning: BalsaError) => void) {
    this.#warn = warn;
  }

  /** Watches a subject, unless it is watched already, until it succeeds or no work `remains`. */
  expect(subject: string, remains: () => boolean, since = now()): Attempts {
    let work = this.#pending.get(subject);
    if (!work) this.#pending.set(subject, (work = { subject, since, remains }));
    this.#schedule();
    return work;
  }

  succeeded(subject: string): void {
    const work = this.#pending.get(subject);
    this.#pending.delete(subject);
    if (!work?.named) return;
    const warning = new BalsaError('PROGRESS_RESUMED', `Progress on ${subject} resumed after ${secondsOf(work)} s`);
    // A callback that throws must not turn the caller's success into a failure.
    queueMicrotask(() => this.#warn(warning));
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#timer);
  }

  #schedule(): void {
    if (this.#timer || this.#closed || this.#pending.size === 0) return;
    this.#timer = setTimeout(() => this.#check(), CHECK_MS);
    this.#timer.unref();
  }

  #check(): void {
    for (const { subject, remains } of this.#pending.values()) if (!remains()) this.#pending.delete(subject);
    this.#timer = undefined;
    this.#schedule();
    const [first, ...others] = [...this.#pending.values()].filter(({ since }) => now() - since >= STALL_MS);
    if (!first || now() < this.#warnAt) return;
    this.#warnAt = now() + STALL_MS;
    first.named = true;
    const { subject, broker, error } = first;
    const message =
      `No progress on ${subject}${others.length > 0 ? ` and ${others.length} more` : ''} for ${secondsOf(first)} s; ` +
      `broker ${broker || 'unknown'}, last error: ${error ? `${error.reason}: ${error.message}` : 'none'}`;
    this.#warn(new BalsaError('NO_PROGRESS', message, { cause: error }));
  }
}

function secondsOf({ since }: Work): number {
  return Math.floor((now() - since) / 1_000);
}
