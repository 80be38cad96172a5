// Calls the broker's public API: JSON over HTTP, with the messages of the .proto files.
import { redraw } from './dom.js';

const READ_TIMEOUT_MS = 10_000;
const CHANGE_TIMEOUT_MS = 30_000;
/** Lets the broker's own, more specific timeout error arrive first. */
const GRACE_MS = 2_000;
/** JSON has 64-bit integers as strings. Those with these names become numbers; ids stay exact. */
const QUANTITY =
  /(Ms|Micros|Offsets?|Bytes|Records|Entries|Watermark|Epoch|Second|Ranges)$|^(offset|records|used|max|rejections|evictions|holderUsed|strikes)$/;

function parseQuantities(message, areCounts = false) {
  for (const name in message) {
    const value = message[name];
    if (typeof value === 'object') parseQuantities(value, name === 'counts');
    else if (typeof value === 'string' && (areCounts || QUANTITY.test(name))) message[name] = Number(value);
  }
  return message;
}

let clockOffsetMs = 0;

/** The broker's time, to within a second, whatever the browser's clock says. */
export const brokerTime = () => Date.now() + clockOffsetMs;

export const apiError = ({ reason, message }) => Object.assign(new Error(message), { reason });

/** Returns the result for one partition, or throws its error. */
export function unwrap(result) {
  if (result.error) throw apiError(result.error);
  return result;
}

async function call(method, request, { timeoutMs, signal, consequence = '' }) {
  const protoPackage = method.startsWith('FaultService/') ? 'balsa.fault.v1alpha1' : 'balsa.v1';
  let response;
  let body;
  try {
    response = await fetch(`${protoPackage}.${method}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', 'Connect-Timeout-Ms': timeoutMs },
      body: JSON.stringify(request),
      signal: AbortSignal.any([AbortSignal.timeout(timeoutMs + GRACE_MS), signal].filter(Boolean)),
    });
    body = response.headers.get('Content-Type')?.startsWith('application/json') ? await response.json() : null;
  } catch {
    const message = `the broker at ${location.host} does not respond${consequence}; check it, or open the console of another one`;
    throw apiError({ reason: 'UNREACHABLE', message });
  }
  clockOffsetMs = Date.parse(response.headers.get('Date')) - Date.now() || clockOffsetMs;
  if (response.ok && body) return parseQuantities(body);
  throw apiError({ reason: 'HTTP', message: `the request failed with HTTP status ${response.status}`, ...body });
}

/** Calls `SERVICE/METHOD`. Rejects with an error that has a `reason` and a message for the user. */
export const read = (method, request = {}, { signal, timeoutMs = READ_TIMEOUT_MS } = {}) =>
  call(method, request, { timeoutMs, signal }).catch((error) => {
    // Their messages speak of an unknown outcome, which a read does not have.
    if (['COMMIT_TIMEOUT', 'LEADERSHIP_LOST'].includes(error.reason))
      error.message = "a broker does not respond; check the cluster's health";
    throw error;
  });

/** Like `read`, for a method that has an effect. */
export const change = (method, request) =>
  call(method, request, { timeoutMs: CHANGE_TIMEOUT_MS, consequence: ', so the outcome is unknown' });

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Calls `load` repeatedly, never overlapping, until the signal aborts. The result has the latest `data`, which is kept
 * after an `error`, and `refresh()`.
 *
 * @param options.delayMs the pause between calls; may be a function
 */
export function poll(load, { signal, delayMs = 2_000 } = {}) {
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
    timer = setTimeout(() => document.hidden || refresh(), isRepeatWanted ? 0 : pauseMs);
  }

  document.addEventListener('visibilitychange', () => document.hidden || refresh(), { signal });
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
