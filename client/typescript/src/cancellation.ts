import { BalsaError } from './errors.js';
import { checkTypes } from './options.js';

/** The last argument of every call that waits. */
export interface Cancellable {
  /** Rejects the call with `CANCELLED`. The error's `definitelyNotWritten` is false if the call may take effect. */
  signal?: AbortSignal | undefined;
}

/** Validates the options of a call. */
export function signalOf(options: Cancellable | undefined): AbortSignal | undefined {
  if (options === undefined) return undefined;
  checkTypes(options, { signal: 'AbortSignal' });
  return options.signal ?? undefined;
}

export function cancelled(signal: AbortSignal, definitelyNotWritten = true): BalsaError {
  const message = `The call was cancelled by its signal${definitelyNotWritten ? '' : ', but may still take effect'}`;
  return new BalsaError('CANCELLED', message, { definitelyNotWritten, cause: signal.reason });
}

export function throwIfCancelled(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw cancelled(signal);
}

type AbortHandler = (signal: AbortSignal) => void;

/** Calls share one listener per signal, because Node.js warns about more than ten and searches them linearly. */
const listeners = new WeakMap<AbortSignal, { handlers: Set<AbortHandler>; dispatch: () => void }>();

/** Calls the handler when the signal aborts, at once if it already has. Returns a function that removes the handler. */
export function onAbort(signal: AbortSignal | undefined, handler: AbortHandler): () => void {
  if (signal?.aborted) handler(signal);
  if (!signal || signal.aborted) return () => {};
  if (!listeners.has(signal)) {
    const handlers = new Set<AbortHandler>();
    listeners.set(signal, { handlers, dispatch: () => handlers.forEach((each) => each(signal)) });
  }
  const { handlers, dispatch } = listeners.get(signal)!;
  if (handlers.size === 0) signal.addEventListener('abort', dispatch, { once: true });
  handlers.add(handler);
  return () => {
    if (handlers.delete(handler) && handlers.size === 0) signal.removeEventListener('abort', dispatch);
  };
}

/** Waits for work until the signal aborts. The work itself continues. */
export function untilCancelled<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
  mayTakeEffect = () => false,
): Promise<T> {
  if (!signal) return work;
  return new Promise((resolve, reject) => {
    work.finally(onAbort(signal, () => reject(cancelled(signal, !mayTakeEffect())))).then(resolve, reject);
  });
}
