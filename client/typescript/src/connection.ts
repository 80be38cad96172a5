import { Metadata } from '@grpc/grpc-js';
import type { AttemptTimeout } from './attempt-timeout.js';
import { cancelled, onAbort } from './cancellation.js';
import type { Channel, ChannelState, WireRequest } from './channel.js';
import { amend, BalsaError, hasReason } from './errors.js';
import { now } from './sync.js';
import { INITIAL_BYTES, type TransferWindow } from './transfer-window.js';

export const OVERDUE_MS = 500;
const MAX_TIMEOUT_FACTOR = 32;
const EXTRA_PROBE_TIMEOUT_MS = 3_000;
/** How long a new connection to a load balancer may wait for its broker. */
const BALANCED_CONNECT_MS = 2_000;
const ALLOWANCE_MS_PER_WINDOW = 4_000;
/** Fewer bytes between two checks may be only pings and the responses to probes. */
const MIN_FLOW_BYTES = 256;
/** A fetch starts again, smaller, if its rate so far suggests that it will take too long. */
const RESTART = { afterMs: 3_000, ifLongerThanMs: 12_000 };

export type Direction = 'upload' | 'download';
export type Windows = Readonly<Record<Direction, TransferWindow>>;

export interface Request extends WireRequest {
  /** Which way the call carries records, if any. */
  readonly direction?: Direction;
  /** How long the broker may hold the request. */
  readonly waitMs: number;
  /** How much longer the call may make no progress. */
  readonly timeoutMs: number;
  /** The size limit of a response that can be discarded and requested again at no cost. */
  readonly restartableBytes?: number;
  readonly signal?: AbortSignal;
  /** Polled while the call is overdue and has no response. True abandons it. */
  readonly superseded?: (broker: string) => boolean;
  /** Only behind a proxy, for a request that is safe to repeat. */
  readonly attempt?: { readonly timeout: AttemptTimeout; readonly onStuck: () => void };
}

interface Call {
  readonly request: Request;
  readonly settle: (outcome: Uint8Array | BalsaError) => void;
  sentAt: number;
  overdueAt: number;
  timeoutAt: number;
  /** When the response began to arrive, and the bytes on the connection since. */
  receiving?: { readonly since: number; bytes: number };
  /** Set once the request is sent. */
  cancel?: () => void;
  /** The call was abandoned, and stays open so that a late response can raise the attempt timeout. */
  isMeasuring?: boolean;
}

export function probeRequest(deadline = Infinity): WireRequest {
  return { path: '/grpc.health.v1.Health/Check', body: new Uint8Array(), metadata: new Metadata(), deadline };
}

/**
 * The calls on one connection to a broker: admits uploads by the transfer window, and ends calls that make no progress.
 * Times are on the given clock, except deadlines. The owner calls `check` periodically while it is `busy`.
 */
export class Connection {
  heardAt = -Infinity;
  /** The probe since which nothing has arrived, and how long it may wait behind transfers. */
  pendingProbe: { readonly since: number; readonly allowanceMs: number; brokerHeardAt?: number } | undefined;
  /** When the last probe that got a response was sent. */
  confirmedAt = -Infinity;
  /** The factor for the times after which the connection is given up. */
  timeoutFactor = 1;
  /** Since when, on the clock of deadlines, the connection is wanted but not established. */
  connectingSince: number | undefined;
  readonly #endpoint: string;
  /** Whether each connection or call may reach another broker. */
  readonly #mayBeProxy: boolean;
  readonly #open: () => Channel;
  readonly #clock: () => number;
  readonly #windows: Windows;
  readonly #calls = new Set<Call>();
  readonly #unsent = new Set<Call>();
  #channel: Channel | undefined;
  #cancelProbe: (() => void) | undefined;
  #checkedAt = 0;
  #probedAt = -Infinity;
  #connectBy: number | undefined;
  #connectFactor = 1;
  #uploadingBytes = 0;
  #uploadTimeoutMs = 0;

  constructor(endpoint: string, mayBeProxy: boolean, open: () => Channel, clock: () => number, windows: Windows) {
    this.#mayBeProxy = mayBeProxy;
    this.#endpoint = endpoint;
    this.#open = open;
    this.#clock = clock;
    this.#windows = windows;
  }

  get isOpen(): boolean {
    return this.#channel !== undefined;
  }

  get hasCalls(): boolean {
    return this.#calls.size > 0;
  }

  /** Whether a call that has not ended was overdue at the last check. */
  get hasOverdueCall(): boolean {
    return [...this.#calls].some((call) => call.overdueAt <= this.#checkedAt);
  }

  get busy(): boolean {
    return this.hasCalls || this.pendingProbe !== undefined;
  }

  /** How many responses are arriving. */
  get receiving(): number {
    return [...this.#calls].filter((call) => call.receiving).length;
  }

  /** Also starts to connect. */
  state(): ChannelState {
    let state = (this.#channel ??= this.#open()).state();
    if (state === 'ready') this.#connectFactor = 1;
    if (state !== 'connecting' || !this.#mayBeProxy) this.#connectBy = undefined;
    else if (this.#clock() >= (this.#connectBy ??= this.#clock() + BALANCED_CONNECT_MS * this.#connectFactor)) {
      this.#connectFactor = Math.min(2 * this.#connectFactor, MAX_TIMEOUT_FACTOR);
      state = 'stuck';
    }
    this.connectingSince = state === 'ready' ? undefined : (this.connectingSince ?? now());
    if (state === 'stuck') this.close(new BalsaError('NETWORK', `Cannot connect to ${this.#endpoint}`), true);
    return state;
  }

  call(request: Request): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      let stopListening = () => {};
      const settle: Call['settle'] = (outcome) => {
        stopListening();
        if (outcome instanceof BalsaError) reject(outcome);
        else resolve(outcome);
      };
      const call: Call = { request, settle, sentAt: Infinity, overdueAt: Infinity, timeoutAt: Infinity };
      this.#calls.add(call);
      this.#unsent.add(call);
      stopListening = onAbort(request.signal, (signal) => this.#abandon(call, cancelled(signal, !call.cancel)));
      this.#admit();
    });
  }

  check(): void {
    const checkedAt = this.#checkedAt;
    const time = (this.#checkedAt = this.#clock());
    const bytes = this.#channel?.takeBytesRead() ?? 0;
    if (bytes > 0) [this.heardAt, this.pendingProbe] = [time, undefined];
    let isFlowing = false;
    let wasOverdue = false;
    for (const call of this.#calls) {
      const { timeoutMs, deadline, superseded } = call.request;
      // The bytes until the first check include earlier responses.
      if (call.receiving && call.receiving.since < checkedAt) call.receiving.bytes += bytes;
      if (isOversized(call, time)) return this.giveUp(`The link to ${this.#endpoint} has become too slow for a fetch`);
      // A response may wait behind those of earlier calls.
      isFlowing ||= call.receiving !== undefined && bytes >= MIN_FLOW_BYTES;
      if (isFlowing && !call.isMeasuring) {
        call.overdueAt = Math.max(call.overdueAt, time + OVERDUE_MS);
        call.timeoutAt = Math.max(call.timeoutAt, time + timeoutMs);
      }
      if (time >= call.timeoutAt && !call.isMeasuring) this.#onTimeout(call.request);
      if (time >= call.timeoutAt || now() >= deadline) {
        this.#abandon(call, new BalsaError('TIMEOUT', `The request to ${this.#endpoint} timed out`));
      } else if (time >= call.overdueAt) {
        wasOverdue = true;
        if (call.receiving) continue;
        if (superseded?.(this.#endpoint)) {
          this.#abandon(call, new BalsaError('NOT_LEADER', `The leader changed during a request to ${this.#endpoint}`));
        } else this.#abandonIfStuck(call, time);
      }
    }
    this.#admit();
    if (wasOverdue && time - this.heardAt >= OVERDUE_MS) this.probe();
    if (this.#mayBeProxy && this.pendingProbe && time - this.#probedAt >= OVERDUE_MS) {
      // The probe in flight may have reached a frozen broker.
      this.#probedAt = time;
      const ignore = () => {};
      this.#channel!.send(probeRequest(now() + EXTRA_PROBE_TIMEOUT_MS), ignore, ignore);
    }
  }

  /** Makes a live broker send something: a response, or the settings of a new connection. */
  probe(): void {
    if (this.pendingProbe || this.state() !== 'ready') return;
    const [since, channel] = [this.#clock(), this.#channel!];
    // On a congested link, TCP can pause one response for seconds while others flow.
    const allowanceMs = this.#uploadAllowanceMs() + (this.receiving > 0 ? ALLOWANCE_MS_PER_WINDOW : 0);
    this.pendingProbe = { since, allowanceMs };
    const onEnd = (outcome: Uint8Array | BalsaError) => {
      if (channel !== this.#channel) return;
      this.#cancelProbe = this.pendingProbe = undefined;
      if (!(outcome instanceof BalsaError && outcome.reason === 'NETWORK')) this.confirmedAt = since;
    };
    if (!this.#cancelProbe) this.#probedAt = since;
    this.#cancelProbe ??= channel.send(probeRequest(), () => {}, onEnd);
  }

  /** Closes a connection that delivers too little. It may have been only slow, so the next one gets more time. */
  giveUp(message: string): void {
    if (this.hasCalls) this.timeoutFactor = Math.min(2 * this.timeoutFactor, MAX_TIMEOUT_FACTOR);
    for (const direction of new Set([...this.#calls].map((call) => call.request.direction))) {
      if (direction) this.#windows[direction].timedOut();
    }
    this.close(new BalsaError('NETWORK', message), true);
  }

  /** Fails all calls. The next use connects again. */
  close(error: BalsaError, reset: boolean): void {
    for (const call of this.#calls) this.#abandon(call, error);
    this.#cancelProbe?.();
    this.#channel?.close(reset);
    this.#channel = this.#cancelProbe = this.pendingProbe = this.#connectBy = undefined;
  }

  #admit(): void {
    for (const call of this.#unsent) {
      if (this.#uploadingBytes >= this.#windows.upload.bytes) return;
      this.#unsent.delete(call);
      // Only an established connection gets a request. A failure to connect is therefore a definite outcome.
      if (this.state() === 'ready') this.#send(call);
      else this.#end(call, new BalsaError('NETWORK', `The connection to ${this.#endpoint} was lost`));
    }
  }

  #send(call: Call): void {
    const { direction, body, waitMs, timeoutMs, attempt } = call.request;
    const { upload, download } = this.#windows;
    const sentAt = (call.sentAt = this.#clock());
    let measure: ReturnType<TransferWindow['begin']> | undefined;
    call.overdueAt = sentAt + waitMs + OVERDUE_MS;
    call.timeoutAt = sentAt + waitMs + timeoutMs;
    if (direction === 'upload') {
      this.#uploadingBytes += body.length;
      measure = upload.begin(sentAt);
      // The kernel hides the progress of an upload.
      call.overdueAt += 1_000 * Math.min(1, this.#uploadingBytes / upload.bytes);
      call.timeoutAt = sentAt + Math.max(timeoutMs, this.#uploadTimeoutMs, this.#uploadAllowanceMs());
    }
    const onHeaders = () => {
      call.receiving = { since: this.#clock(), bytes: 0 };
      if (direction === 'download') measure = download.begin(this.#clock());
    };
    call.cancel = this.#channel!.send(call.request, onHeaders, (outcome) => {
      if (!hasReason(outcome, 'NETWORK', 'TIMEOUT')) {
        attempt?.timeout.responded(this.#clock() - sentAt - waitMs, this.#clock());
      }
      if (this.#end(call, outcome) && !(outcome instanceof BalsaError)) {
        const time = this.#clock();
        this.timeoutFactor = 1;
        if (direction === 'upload') this.#uploadTimeoutMs = 4 * (time - sentAt);
        measure?.(direction === 'upload' ? body.length : outcome.length, time);
      }
      this.#admit();
    });
  }

  #abandonIfStuck(call: Call, time: number): void {
    const { attempt, waitMs } = call.request;
    if (!attempt || time - this.heardAt >= OVERDUE_MS || this.receiving > 0) return;
    if (time < call.sentAt + waitMs + attempt.timeout.ms(call.sentAt) + this.#uploadAllowanceMs()) return;
    const message = `The broker behind ${this.#endpoint} does not respond`;
    const error = new BalsaError('NETWORK', message, { definitelyNotWritten: false });
    attempt.onStuck();
    // An open receive would lock records that no handler gets, so its timeout doubles without a measurement.
    if (attempt.timeout.isReceive) attempt.timeout.responded(attempt.timeout.ms(call.sentAt) / 2, time);
    if (attempt.timeout.isMeasuring || attempt.timeout.isReceive) return this.#abandon(call, error);
    this.#end(call, error);
    this.#calls.add(call);
    call.overdueAt = Infinity;
    call.isMeasuring = attempt.timeout.isMeasuring = true;
  }

  #uploadAllowanceMs(): number {
    return (ALLOWANCE_MS_PER_WINDOW * this.#uploadingBytes) / this.#windows.upload.bytes;
  }

  #onTimeout({ direction, timeoutMs }: Request): void {
    if (direction) this.#windows[direction].timedOut();
    if (direction !== 'upload') return;
    this.#uploadTimeoutMs = Math.min(2 * Math.max(this.#uploadTimeoutMs, timeoutMs), MAX_TIMEOUT_FACTOR * timeoutMs);
  }

  #abandon(call: Call, error: BalsaError): void {
    if (this.#end(call, amend(error, { definitelyNotWritten: !call.cancel }))) call.cancel?.();
  }

  /** Returns false if the call had ended before. */
  #end(call: Call, outcome: Uint8Array | BalsaError): boolean {
    if (!this.#calls.delete(call)) return false;
    if (call.isMeasuring) {
      call.request.attempt!.timeout.isMeasuring = false;
      return true;
    }
    this.#unsent.delete(call);
    if (call.cancel && call.request.direction === 'upload') this.#uploadingBytes -= call.request.body.length;
    call.settle(outcome);
    return true;
  }
}

function isOversized({ receiving, request: { restartableBytes = 0 } }: Call, time: number): boolean {
  if (!receiving || restartableBytes <= INITIAL_BYTES) return false;
  const elapsedMs = time - receiving.since;
  return elapsedMs >= RESTART.afterMs && (elapsedMs * restartableBytes) / receiving.bytes > RESTART.ifLongerThanMs;
}
