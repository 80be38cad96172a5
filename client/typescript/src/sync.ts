import { cancelled, onAbort, throwIfCancelled } from './cancellation.js';
import { MAX_INT32 } from './options.js';

/** Milliseconds on a monotonic clock. All deadlines use it. */
export function now(): number {
  return performance.now();
}

const MAX_CLOCK_STEP_MS = 250;

/** Returns a clock that omits the pauses of this process. Read it several times per second while measuring. */
export function clockWithoutPauses(): () => number {
  let [time, readAt] = [0, now()];
  return () => {
    const previous = readAt;
    readAt = now();
    return (time += Math.min(readAt - previous, MAX_CLOCK_STEP_MS));
  };
}

/** When an operation gives up. */
export interface Limits {
  readonly deadline: number;
  readonly signal?: AbortSignal;
}

/** A condition variable. Waiters may wake early, so they check their condition in a loop. */
export class Condition {
  readonly #waiters = new Set<() => void>();

  /** Also resolves when the signal aborts. */
  wait(deadline = Infinity, signal?: AbortSignal): Promise<void> {
    if (signal?.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        stopListening();
        this.#waiters.delete(wake);
        resolve();
      };
      // Node.js replaces a delay above 2^31 - 1 with 1 ms.
      const timer = setTimeout(wake, Math.min(Math.max(Math.ceil(deadline - now()), 0), MAX_INT32));
      const stopListening = onAbort(signal, wake);
      this.#waiters.add(wake);
    });
  }

  notifyAll(): void {
    for (const wake of this.#waiters) wake();
  }
}

/** Runs tasks one at a time, in order. A failed task does not affect later ones. */
export class SerialQueue {
  #tail: Promise<void> = Promise.resolve();
  #size = 0;

  get idle(): boolean {
    return this.#size === 0;
  }

  run<T>(task: () => T | Promise<T>): Promise<T> {
    this.#size++;
    const result = this.#tail.then(task);
    const finish = () => void this.#size--;
    this.#tail = result.then(finish, finish);
    return result;
  }

  /** Rejects at once and skips the task if the signal aborts in the queue. A running task watches the signal itself. */
  runUnlessCancelled<T>(signal: AbortSignal | undefined, task: () => Promise<T>): Promise<T> {
    if (!signal) return this.run(task);
    return new Promise((resolve, reject) => {
      const stopListening = onAbort(signal, () => reject(cancelled(signal)));
      this.run(() => {
        stopListening();
        throwIfCancelled(signal);
        return task();
      }).then(resolve, reject);
    });
  }

  /** Resolves when the tasks submitted so far have finished. */
  drained(): Promise<void> {
    return this.#tail;
  }
}

/** A counting semaphore that serves waiters in order, so that small requests cannot starve a large one. */
export class Semaphore {
  readonly #queue = new Set<Condition>();
  #free: number;

  constructor(permits: number) {
    this.#free = permits;
  }

  get contended(): boolean {
    return this.#queue.size > 0;
  }

  /** Resolves to false at the deadline, and rejects if cancelled. Calls `onBlocked` if it has to wait. */
  async acquire(permits: number, { deadline, signal }: Limits, onBlocked?: () => void): Promise<boolean> {
    const waiter = new Condition();
    this.#queue.add(waiter);
    try {
      while (this.#head() !== waiter || this.#free < permits) {
        if (now() >= deadline) return false;
        onBlocked?.();
        await waiter.wait(deadline, signal);
        throwIfCancelled(signal);
      }
      this.#free -= permits;
      return true;
    } finally {
      this.#queue.delete(waiter);
      this.#head()?.notifyAll();
    }
  }

  release(permits: number): void {
    this.#free += permits;
    this.#head()?.notifyAll();
  }

  #head(): Condition | undefined {
    return this.#queue.values().next().value;
  }
}
