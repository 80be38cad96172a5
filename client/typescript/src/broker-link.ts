import type { Channel, ChannelState } from './channel.js';
import { Connection, OVERDUE_MS, type Direction, type Request, type Windows } from './connection.js';
import { BalsaError, hasReason } from './errors.js';
import { now } from './sync.js';
import { TransferWindow } from './transfer-window.js';

const CHECK_MS = 100;
const SILENCE_MS = 2_000;
/** How long other brokers take the requests of one that timed out but is still connected. */
const AVOID_MS = 10_000;

export interface LinkContext {
  isSingleAddress(): boolean;
  open(endpoint: string): Channel;
  /** Milliseconds, without the pauses of this process. */
  clock(): number;
  /** Probes other brokers, and returns whether one has responded to a probe that was sent at or after this time. */
  anotherResponds(endpoint: string, since: number): boolean;
}

/** The data and control connections to one broker. Tells a silent broker and a dead connection from a slow link. */
export class BrokerLink {
  readonly endpoint: string;
  readonly windows: Windows;
  readonly #context: LinkContext;
  readonly #data: Connection;
  readonly #control: Connection;
  readonly #both: readonly Connection[];
  /** While the broker is silent: the search for a sign that the client's own network works. */
  #inquiry: { readonly since: number; readonly channel: Channel; respondedAt?: number } | undefined;
  #avoidUntil = 0;
  #timer: NodeJS.Timeout | undefined;
  #onRetired: (() => void) | undefined;

  constructor(endpoint: string, context: LinkContext, windows?: Windows) {
    this.endpoint = endpoint;
    this.windows = windows ?? { upload: new TransferWindow(), download: new TransferWindow() };
    this.#context = context;
    const connection = () =>
      new Connection(endpoint, context.isSingleAddress(), () => context.open(endpoint), context.clock, this.windows);
    this.#both = [(this.#data = connection()), (this.#control = connection())];
  }

  get hasTimedOut(): boolean {
    return now() < this.#avoidUntil;
  }

  /** True if a request that any broker can serve should go to another. */
  get isSuspect(): boolean {
    const isLate = ({ hasOverdueCall, pendingProbe }: Connection) =>
      hasOverdueCall || (pendingProbe !== undefined && this.#context.clock() - pendingProbe.since >= OVERDUE_MS);
    return this.hasTimedOut || this.#both.some(isLate);
  }

  /** The share of the transfer window for one more response. */
  get downloadBytes(): number {
    return Math.ceil(this.windows.download.bytes / (1 + this.#data.receiving));
  }

  /** Returns the state of the connection for such a call, and starts to connect. */
  state(direction: Direction | undefined): ChannelState {
    return (direction ? this.#data : this.#control).state();
  }

  /** Returns whether the connection for such a call has been connecting for less than this time. */
  isAboutToConnect(direction: Direction | undefined, ms: number): boolean {
    const connection = direction ? this.#data : this.#control;
    return connection.state() === 'connecting' && now() - connection.connectingSince! < ms;
  }

  async call(request: Request): Promise<Uint8Array> {
    this.#watch();
    try {
      return await (request.direction ? this.#data : this.#control).call(request);
    } catch (error) {
      if (hasReason(error, 'TIMEOUT')) this.#avoidUntil = now() + AVOID_MS;
      throw error;
    }
  }

  /** Returns whether the broker has responded to a probe sent at or after this time, and otherwise probes it. */
  responds(since: number): boolean {
    if (this.#control.confirmedAt >= since) return true;
    this.#control.probe();
    if (this.#data.isOpen && this.#data.confirmedAt < since) this.#data.probe();
    this.#watch();
    return false;
  }

  /** Closes the link once its calls have ended. */
  retire(onClosed: () => void): void {
    this.#onRetired = onClosed;
    this.#watch();
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#endInquiry();
    const error = new BalsaError('CLOSED', 'The client was closed with a request in flight');
    for (const connection of this.#both) connection.close(error, connection.pendingProbe !== undefined);
    this.#onRetired?.();
  }

  #watch(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      for (const connection of this.#both) connection.check();
      const time = this.#context.clock();
      this.#checkConnection(this.#data, this.#control, time);
      this.#checkConnection(this.#control, this.#data, time);
      this.#checkBroker(time);
      if (this.#onRetired && !this.#both.some((connection) => connection.hasCalls)) this.close();
      else if (this.#both.some((connection) => connection.busy)) this.#watch();
    }, CHECK_MS);
  }

  #checkConnection(connection: Connection, other: Connection, time: number): void {
    const probe = connection.pendingProbe;
    if (!probe || other.heardAt <= probe.since) return;
    probe.brokerHeardAt ??= time;
    const remainingMs = probe.since + (SILENCE_MS + probe.allowanceMs) * connection.timeoutFactor - time;
    // A firewall forgets many connections at once, and the retries should not find that out one after another.
    if (remainingMs < 2 * OVERDUE_MS) this.#context.anotherResponds(this.endpoint, probe.since);
    // A broker that continues after a pause does not respond on all connections at the same moment.
    if (remainingMs > 0 || time - probe.brokerHeardAt < OVERDUE_MS) return;
    connection.giveUp(`A connection to ${this.endpoint} delivers nothing, although the broker responds on another`);
  }

  #checkBroker(time: number): void {
    const probedAt = Math.min(...this.#both.map(({ pendingProbe }) => pendingProbe?.since ?? Infinity));
    const silentMs = time - Math.max(probedAt, this.#data.heardAt, this.#control.heardAt);
    if (silentMs >= OVERDUE_MS) for (const connection of this.#both) connection.probe();
    if (silentMs < 2 * OVERDUE_MS) return this.#endInquiry();
    const inquiry = (this.#inquiry ??= { since: time, channel: this.#context.open(this.endpoint) });
    if (inquiry.respondedAt === undefined) {
      const state = inquiry.channel.state();
      if (this.#context.anotherResponds(this.endpoint, inquiry.since) || state === 'ready') inquiry.respondedAt = time;
      else if (state === 'stuck') this.#endInquiry();
      return;
    }
    const timeoutFactor = Math.max(...this.#both.map(({ hasCalls, timeoutFactor }) => (hasCalls ? timeoutFactor : 1)));
    // The longer the response took, the more the link is congested.
    const graceMs = Math.max(OVERDUE_MS, inquiry.respondedAt - inquiry.since);
    if (silentMs < SILENCE_MS * timeoutFactor || time - inquiry.respondedAt < graceMs) return;
    this.#endInquiry();
    const message = `${this.endpoint} has sent nothing for ${Math.round(silentMs)} ms since a probe`;
    for (const connection of this.#both) connection.giveUp(message);
  }

  #endInquiry(): void {
    this.#inquiry?.channel.close(true);
    this.#inquiry = undefined;
  }
}
