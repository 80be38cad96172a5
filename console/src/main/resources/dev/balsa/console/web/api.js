import { redraw } from './dom.js';

const TIMEOUT_MS = 12_000;

export function url(path, parameters = {}) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value != null));
  return `api/${path}?${query}`;
}

/** Resolves to the response, or rejects with an error that has a `reason` and a message for the user. */
async function call(target, options) {
  let response;
  let body;
  try {
    response = await fetch(target, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) });
    body = response.headers.get('Content-Type') === 'application/json' ? await response.json() : null;
  } catch {
    const outcome = options.method === 'POST' ? ', so the outcome is unknown' : '';
    const message = `the broker at ${location.host} does not respond${outcome}; check it, or open the console of another one`;
    throw Object.assign(new Error(message), { reason: 'UNREACHABLE' });
  }
  if (response.ok && body) return body;
  const message = body?.message ?? `the request failed with HTTP status ${response.status}`;
  throw Object.assign(new Error(message), { reason: body?.reason ?? 'HTTP' });
}

export const get = (path, parameters) => call(url(path, parameters), { method: 'GET' });

export const post = (path, parameters, body = {}) =>
  call(url(path, parameters), {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify(body),
  });

/**
 * Calls `load` repeatedly, never overlapping, until the signal aborts. The result has the latest `data`, which is kept
 * after an `error`, and `refresh()`.
 *
 * @param options.delayMs the pause between calls; may be a function
 * @param options.inBackground whether to continue while the tab is hidden
 */
export function poll(load, { signal, delayMs = 2_000, inBackground = false } = {}) {
  const resource = { data: undefined, error: null, loadedAt: 0, refresh };
  let timer;
  let isLoading = false;
  let isRepeatWanted = false;

  async function refresh() {
    isRepeatWanted = isLoading;
    if (isLoading || signal?.aborted) return;
    clearTimeout(timer);
    isLoading = true;
    try {
      Object.assign(resource, { data: await load(), error: null, loadedAt: Date.now() });
    } catch (error) {
      resource.error = error;
    }
    isLoading = false;
    redraw();
    const pauseMs = typeof delayMs === 'function' ? delayMs() : delayMs;
    timer = setTimeout(() => (inBackground || !document.hidden) && refresh(), isRepeatWanted ? 0 : pauseMs);
  }

  document.addEventListener('visibilitychange', () => document.hidden || inBackground || refresh(), { signal });
  refresh();
  return resource;
}

/** Tracks a request that the user starts. `run` takes a function that resolves to a message for the user. */
export function action() {
  const state = { isRunning: false, message: null, error: null, run };
  async function run(work) {
    if (state.isRunning) return;
    Object.assign(state, { isRunning: true, message: null, error: null });
    redraw();
    try {
      state.message = await work();
    } catch (error) {
      state.error = error;
    }
    state.isRunning = false;
    redraw();
  }
  return state;
}
