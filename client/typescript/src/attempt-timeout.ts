const MIN_MS = 1_500;
const HALF_LIFE_MS = 10_000;

/**
 * The time for which the calls of one method may wait behind a proxy, which may have given them to a frozen broker.
 * It follows the delays of the responses, so that a slow broker is not taken for a frozen one.
 */
export class AttemptTimeout {
  /** Whether an abandoned call is still open, so that its response can show the delay. */
  isMeasuring = false;
  /** The records of an abandoned receive may stay locked, so it gets twice the time. */
  readonly isReceive: boolean;
  #peak = { ms: 0, at: 0 };

  constructor(isReceive: boolean) {
    this.isReceive = isReceive;
  }

  /** Returns the time, beyond its wait, that a call gets if it started then. */
  ms(startedAt: number): number {
    return (this.isReceive ? 2 : 1) * Math.max(MIN_MS, this.#decayedMs(startedAt));
  }

  /** `delayMs` is the time that a call took beyond its wait. */
  responded(delayMs: number, time: number): void {
    this.#peak = { ms: Math.max(this.#decayedMs(time), 2 * delayMs), at: time };
  }

  #decayedMs(time: number): number {
    return this.#peak.ms * 0.5 ** (Math.max(0, time - this.#peak.at) / HALF_LIFE_MS);
  }
}
