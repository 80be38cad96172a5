import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { credentials, Metadata } from '@grpc/grpc-js';
import { AttemptTimeout } from './attempt-timeout.js';
import { BrokerLink, type LinkContext } from './broker-link.js';
import { throwIfCancelled, untilCancelled } from './cancellation.js';
import { Channel } from './channel.js';
import { probeRequest, type Direction } from './connection.js';
import { amend, BalsaError, closedError, hasReason } from './errors.js';
import { DEFAULT_CLIENT_ID, type ClientOptions } from './options.js';
import { Credentials } from './security.js';
import { clockWithoutPauses, Condition, now } from './sync.js';
import { checkAddresses } from './urls.js';

/** The methods that carry records, and so use the data connection. */
const DIRECTIONS: Readonly<Record<string, Direction>> = {
  Produce: 'upload',
  WriteTransaction: 'upload',
  Fetch: 'download',
  Receive: 'download',
};
const CONNECT_POLL_MS = 10;
/** How long a request waits for a new connection before it is forwarded or goes to a suspect broker. */
const CONNECT_GRACE_MS = 250;
/** How long a single address may lead to no leader before the client connects again. */
const LEADERLESS_MS = 2_000;
/** The probes that precede a request that is unsafe to repeat, in single-address mode. */
const PROBE_ROUNDS = { count: 3, probes: 8, timeoutMs: 2_000 };
/** Headers are limited, and brokers ignore the rest. */
const MAX_CLIENT_ID_CHARS = 256;

export interface CallOptions {
  /** The preferred broker. If it is not connected, another broker forwards the request. */
  endpoint?: string;
  /** Fails the call instead of sending it to another broker. */
  direct?: boolean;
  /** The time that the broker may hold the request, in addition to the request timeout. */
  waitMs?: number;
  deadline?: number;
  signal?: AbortSignal;
  /** For a request that is unsafe to repeat: probes the connection first, and applies no request timeout. */
  once?: boolean;
  /** For a write without idempotence, which is never abandoned before its timeout. */
  mayDuplicate?: boolean;
  /** Sets the request's `maxBytes`, given the bytes that the link carries in about a second. */
  maxBytes?: (windowBytes: number) => number;
  /** Polled while the call is overdue. True abandons it with `NOT_LEADER` and an unknown outcome. */
  superseded?: (broker: string) => boolean;
  /** Receives the address of the broker that gets the request. */
  onRouted?: (endpoint: string) => void;
}

/** Owns the connections, and sends each request once, to a connected broker. */
export class Transport {
  readonly #bootstrap: readonly string[];
  readonly #clientId: Buffer;
  readonly #singleAddress: boolean;
  readonly #credentials: Credentials | undefined;
  readonly #requestTimeoutMs: number;
  readonly #links = new Map<string, BrokerLink>();
  /** Replaced links whose calls have yet to end. */
  readonly #retired = new Set<BrokerLink>();
  readonly #linkContext: LinkContext = {
    isSingleAddress: () => this.#singleAddress,
    open: (endpoint) => new Channel(endpoint, this.#credentials?.forChannel(endpoint) ?? credentials.createInsecure()),
    clock: clockWithoutPauses(),
    anotherResponds: (endpoint, since) =>
      this.#endpoints.some((other) => other !== endpoint && this.#link(other).responds(since)),
  };
  /** By method. */
  #reconnectedAt = -Infinity;
  readonly #attemptTimeouts = new Map<string, AttemptTimeout>();
  /** By method, the last broker that was chosen in turn. */
  readonly #turns = new Map<string, string>();
  readonly #firstTurn = Math.random();
  readonly #closing = new Condition();
  #endpoints: readonly string[];
  #leaderless = { since: -Infinity, lastAt: -Infinity };
  #closed = false;

  constructor(options: ClientOptions, requestTimeoutMs: number, warn: (warning: BalsaError) => void) {
    const servers = options.bootstrapServers;
    this.#bootstrap = (typeof servers === 'string' ? servers.split(',') : servers).map((server) => server.trim());
    checkAddresses(this.#bootstrap);
    if (this.#bootstrap.length === 0 || !this.#bootstrap.every((server) => /^[^\s/]+:\d{1,5}$/.test(server))) {
      throw new RangeError(`bootstrapServers must list brokers as host:port, not "${servers}"`);
    }
    this.#endpoints = this.#bootstrap;
    this.#clientId = Buffer.from((options.clientId ?? DEFAULT_CLIENT_ID).slice(0, MAX_CLIENT_ID_CHARS));
    this.#singleAddress = options.singleAddress ?? false;
    this.#credentials = options.security ? new Credentials(options.security, warn) : undefined;
    this.#requestTimeoutMs = requestTimeoutMs;
  }

  setBrokers(endpoints: readonly string[]): void {
    if (this.#singleAddress || this.#closed) return;
    const former = this.#endpoints;
    this.#endpoints = [...new Set([...this.#bootstrap, ...endpoints])];
    for (const endpoint of former) if (!this.#endpoints.includes(endpoint)) this.#retire(this.#link(endpoint));
  }

  /** Returns whether a fetch would reach this broker without being forwarded, and otherwise starts to connect. */
  reaches(endpoint: string): boolean {
    if (!endpoint || this.#singleAddress || this.#closed) return false;
    const link = this.#link(endpoint);
    return !link.hasTimedOut && link.state('download') === 'ready';
  }

  /** Returns the transfer window of the broker that is likely to get a write for this leader. */
  uploadBytes(leader: string): number {
    const link = this.#closed ? undefined : this.#links.get(leader);
    const isDirect = link && !link.hasTimedOut && link.state('upload') === 'ready';
    return (isDirect ? link : this.#link(this.#turns.get('Produce') ?? this.#endpoints[0]!)).windows.upload.bytes;
  }

  /** Notes that a broker has reached no leader. Behind a load balancer, only a new connection leads to another. */
  foundNoLeader(): void {
    if (!this.#singleAddress || this.#closed) return;
    const { since, lastAt } = this.#leaderless;
    const continues = now() - lastAt < 2 * LEADERLESS_MS;
    const isDue = continues && now() - since >= LEADERLESS_MS;
    this.#leaderless = { since: continues && !isDue ? since : now(), lastAt: now() };
    if (isDue) this.#reconnect();
  }

  async call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: CallOptions,
  ): Promise<MessageShape<O>> {
    const { endpoint: preferred, waitMs = 0, deadline = Infinity, signal, maxBytes, superseded } = options;
    this.#checkOpen(signal);
    const encode = (fields?: object) => toBinary(method.input, create(method.input, { ...request, ...fields }));
    // An invalid argument fails without a connection.
    const body = maxBytes ? undefined : encode();
    const connectBy = Math.min(deadline, now() + this.#requestTimeoutMs);
    const metadata = this.#credentials
      ? await this.#authenticate(this.#credentials, connectBy, signal)
      : new Metadata();
    metadata.set('balsa-client-id-bin', this.#clientId);
    if (options.once && this.#singleAddress) await this.#awaitHealthyProxy(method.name, connectBy, signal);
    const link = await this.#connect(method.name, preferred, connectBy, signal);
    if (options.direct && link.endpoint !== preferred) {
      throw new BalsaError('NETWORK', `The connection to ${preferred} was lost`);
    }
    options.onRouted?.(link.endpoint);
    if (options.once && !this.#singleAddress) await this.#probe(link, deadline, signal);
    this.#checkOpen(signal);
    const limit = maxBytes?.(link.downloadBytes);
    const response = await link.call({
      path: `/${method.parent.typeName}/${method.name}`,
      body: body ?? encode({ maxBytes: limit }),
      // The records of a discarded receive would stay locked.
      restartableBytes: method.name === 'Fetch' ? limit : undefined,
      direction: DIRECTIONS[method.name],
      timeoutMs: options.once ? Infinity : this.#requestTimeoutMs,
      metadata,
      waitMs,
      deadline,
      signal,
      superseded,
      attempt: this.#singleAddress && !options.once && !options.mayDuplicate ? this.#attempt(method.name) : undefined,
    });
    try {
      return fromBinary(method.output, response);
    } catch (cause) {
      const message = `The response of ${link.endpoint} is malformed: ${cause}`;
      throw new BalsaError('NETWORK', message, { definitelyNotWritten: false, cause });
    }
  }

  /** Waits, but rejects as soon as the client is closed or the signal aborts. */
  async sleep(ms: number, signal?: AbortSignal): Promise<void> {
    this.#checkOpen(signal);
    await this.#closing.wait(now() + ms, signal);
    this.#checkOpen(signal);
  }

  close(): void {
    this.#closed = true;
    this.#closing.notifyAll();
    for (const link of [...this.#links.values(), ...this.#retired]) link.close();
  }

  #attempt(method: string) {
    const timeout = this.#attemptTimeouts.get(method) ?? new AttemptTimeout(method === 'Receive');
    this.#attemptTimeouts.set(method, timeout);
    return { timeout, onStuck: () => this.#onStuck() };
  }

  /** Long polls get stuck too seldom to count as a series, so a single one is a reason to try another broker. */
  #onStuck(): void {
    if (this.#closed || now() - this.#reconnectedAt < LEADERLESS_MS) return;
    this.#reconnectedAt = now();
    this.#reconnect();
  }

  /** A proxy needs time, or failed calls, to notice a frozen broker. Rejects if no probe gets a response. */
  async #awaitHealthyProxy(method: string, deadline: number, signal?: AbortSignal): Promise<void> {
    const { count, probes, timeoutMs } = PROBE_ROUNDS;
    for (let round = 1; ; round++) {
      const link = await this.#connect(method, undefined, deadline, signal);
      const until = Math.min(deadline, now() + timeoutMs);
      const results = await Promise.allSettled(Array.from({ length: probes }, () => this.#probe(link, until, signal)));
      const failures = results.filter((result) => result.status === 'rejected');
      if (failures.length > 0 && round < count && now() < deadline) continue;
      if (failures.length === probes) throw failures[0]!.reason;
      return;
    }
  }

  async #probe(link: BrokerLink, deadline: number, signal?: AbortSignal): Promise<void> {
    this.#checkOpen(signal);
    try {
      await link.call({ ...probeRequest(deadline), waitMs: 0, timeoutMs: this.#requestTimeoutMs, signal });
    } catch (thrown) {
      // A proxy that rejects health checks has responded too.
      const error = amend(thrown, { definitelyNotWritten: true });
      if (error.retriable && hasReason(error, 'NETWORK', 'TIMEOUT')) throw error;
    }
  }

  /** Requests in flight finish on their connections. */
  #reconnect(): void {
    for (const link of [...this.#links.values()]) {
      this.#retire(link);
      this.#links.set(link.endpoint, new BrokerLink(link.endpoint, this.#linkContext, link.windows));
    }
  }

  #retire(link: BrokerLink): void {
    this.#links.delete(link.endpoint);
    this.#retired.add(link);
    link.retire(() => this.#retired.delete(link));
  }

  /** Switches to changed certificates, and returns the headers of a request. */
  async #authenticate(credentials: Credentials, deadline: number, signal?: AbortSignal): Promise<Metadata> {
    if (credentials.reload()) this.#reconnect();
    let timer: NodeJS.Timeout | undefined;
    const expired = new Promise<never>((_, reject) => {
      const fail = () => reject(new BalsaError('TIMEOUT', 'The token function did not return in time'));
      timer = setTimeout(fail, Math.max(1, deadline - now()));
    });
    return untilCancelled(Promise.race([credentials.metadata(), expired]), signal).finally(() => clearTimeout(timer));
  }

  /** Returns a broker whose connection for the method is established. */
  async #connect(
    method: string,
    preferred: string | undefined,
    deadline: number,
    signal?: AbortSignal,
  ): Promise<BrokerLink> {
    const state = (link: BrokerLink) => link.state(DIRECTIONS[method]);
    const mayPrefer = preferred && (!this.#singleAddress || this.#bootstrap.includes(preferred));
    for (const graceEndsAt = Math.min(deadline, now() + CONNECT_GRACE_MS); ;) {
      this.#checkOpen(signal);
      const first = mayPrefer ? this.#link(preferred) : undefined;
      if (first && !first.hasTimedOut && state(first) === 'ready') return first;
      if (now() < graceEndsAt && first?.isAboutToConnect(DIRECTIONS[method], CONNECT_GRACE_MS)) {
        await this.sleep(CONNECT_POLL_MS, signal);
        continue;
      }
      const candidates = this.#inTurn(method);
      let link = candidates.find((candidate) => !candidate.isSuspect && state(candidate) === 'ready');
      if (!link && (now() >= graceEndsAt || !candidates.some((candidate) => state(candidate) === 'connecting'))) {
        link = candidates.find((candidate) => state(candidate) === 'ready');
      }
      if (link) {
        this.#turns.set(method, link.endpoint);
        return link;
      }
      const failed = candidates.filter((candidate) => state(candidate) === 'failed');
      const rejection = failed.map(({ endpoint }) => this.#credentials?.handshakeFailure(endpoint)).find(Boolean);
      if (rejection && (failed.length === candidates.length || now() >= deadline)) throw rejection;
      if (now() >= deadline) {
        const message = `No broker is reachable at ${this.#endpoints.join(', ')}. Check bootstrapServers and the brokers.`;
        throw new BalsaError('NETWORK', message);
      }
      await this.sleep(CONNECT_POLL_MS, signal);
    }
  }

  /** Brokers take turns, so that one with stale metadata or without a quorum cannot fail every retry. */
  #inTurn(method: string): BrokerLink[] {
    const [all, last] = [this.#endpoints, this.#turns.get(method)];
    const next = last ? all.indexOf(last) + 1 : Math.floor(this.#firstTurn * all.length);
    return [...all.slice(next), ...all.slice(0, next)].map((endpoint) => this.#link(endpoint));
  }

  #link(endpoint: string): BrokerLink {
    let link = this.#links.get(endpoint);
    if (!link) this.#links.set(endpoint, (link = new BrokerLink(endpoint, this.#linkContext)));
    return link;
  }

  #checkOpen(signal?: AbortSignal): void {
    throwIfCancelled(signal);
    if (this.#closed) throw closedError();
  }
}
