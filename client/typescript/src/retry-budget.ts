import { throwIfCancelled } from './cancellation.js';
import { Condition, now, Semaphore, type Limits } from './sync.js';

/** A token bucket for repeated requests, which time and successes refill. */
export class RetryBudget {
  readonly #capacity: number;
  readonly #msPerToken: number;
  readonly #turn = new Semaphore(1);
  readonly #earned = new Condition();
  #tokens: number;
  #updatedAt = now();

  constructor({ capacity = 100, perSecond = 10 } = {}) {
    this.#capacity = this.#tokens = capacity;
    this.#msPerToken = 1_000 / perSecond;
  }

  tryAcquire(): boolean {
    const at = now();
    this.#earn((at - this.#updatedAt) / this.#msPerToken);
    this.#updatedAt = at;
    if (this.#tokens < 1) return false;
    this.#tokens--;
    return true;
  }

  /** Waits in order for a token, unless it is no longer needed. False at the deadline; rejects if cancelled. */
  async acquire(limits: Limits, isNeeded: () => boolean): Promise<boolean> {
    if (!isNeeded()) return true;
    if (!(await this.#turn.acquire(1, limits))) return false;
    try {
      while (isNeeded() && !this.tryAcquire()) {
        await this.#earned.wait(Math.min(limits.deadline, now() + this.#msPerToken), limits.signal);
        throwIfCancelled(limits.signal);
        if (now() >= limits.deadline) return false;
      }
      return true;
    } finally {
      this.#turn.release(1);
    }
  }

  /** A retry earns two, so that the rate doubles with each round trip once an overload has ended. */
  served(wasRetry: boolean): void {
    this.#earn(wasRetry ? 2 : 0.1);
    this.#earned.notifyAll();
  }

  #earn(tokens: number): void {
    this.#tokens = Math.min(this.#capacity, this.#tokens + tokens);
  }
}
