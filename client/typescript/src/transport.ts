import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { Client, connectivityState, credentials, Metadata, type ClientUnaryCall } from '@grpc/grpc-js';
import { cancelled, onAbort, throwIfCancelled, untilCancelled } from './cancellation.js';
import { BalsaError, closedError } from './errors.js';
import { DEFAULT_CLIENT_ID, MAX_INT32, type ClientOptions } from './options.js';
import { Credentials } from './security.js';
import { Condition, now } from './sync.js';
import { fromStatus } from './wire-errors.js';

const CHANNEL_OPTIONS = {
  'grpc.keepalive_time_ms': 20_000,
  'grpc.keepalive_timeout_ms': 10_000,
  'grpc.keepalive_permit_without_calls': 1,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1_000,
  'grpc.max_receive_message_length': 128 << 20,
  'grpc.enable_retries': 0,
  'grpc.service_config_disable_resolution': 1,
  // Brokers limit calls and memory per connection, so clients do not share one.
  'grpc.use_local_subchannel_pool': 1,
};
const CONNECT_POLL_MS = 10;
/** How long other brokers take the requests of one that timed out but is still connected. */
const AVOID_MS = 10_000;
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
}

/** Owns the connections, and sends each request once, to a connected broker. */
export class Transport {
  readonly #bootstrap: readonly string[];
  readonly #clientId: Buffer;
  readonly #singleAddress: boolean;
  readonly #credentials: Credentials | undefined;
  readonly #requestTimeoutMs: number;
  readonly #clients = new Map<string, Client>();
  readonly #avoidUntil = new Map<string, number>();
  readonly #calls = new Set<ClientUnaryCall>();
  readonly #closing = new Condition();
  #endpoints: readonly string[];
  #retired: Client[] = [];
  #rotation = 0;
  #closed = false;

  constructor(options: ClientOptions, requestTimeoutMs: number, warn: (warning: BalsaError) => void) {
    const servers = options.bootstrapServers;
    this.#bootstrap = (typeof servers === 'string' ? servers.split(',') : servers).map((server) => server.trim());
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
    if (!this.#singleAddress) this.#endpoints = [...new Set([...this.#bootstrap, ...endpoints])];
  }

  /** Returns whether a request would reach this broker without being forwarded, and otherwise starts to connect. */
  reaches(endpoint: string): boolean {
    if (!endpoint || this.#singleAddress || this.#closed || (this.#avoidUntil.get(endpoint) ?? 0) > now()) return false;
    return this.#client(endpoint).getChannel().getConnectivityState(true) === connectivityState.READY;
  }

  async call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    { endpoint: preferred, direct, waitMs = 0, deadline = Infinity, signal }: CallOptions,
  ): Promise<MessageShape<O>> {
    this.#checkOpen(signal);
    const body = toBinary(method.input, create(method.input, request));
    const connectBy = Math.min(deadline, now() + this.#requestTimeoutMs);
    const metadata = this.#credentials
      ? await this.#authenticate(this.#credentials, connectBy, signal)
      : new Metadata();
    metadata.set('balsa-client-id-bin', this.#clientId);
    const [endpoint, client] = await this.#connect(preferred, connectBy, signal);
    this.#checkOpen(signal);
    if (direct && endpoint !== preferred) throw new BalsaError('NETWORK', `The connection to ${preferred} was lost`);
    const timeoutMs = Math.min(deadline - now(), this.#requestTimeoutMs + waitMs, MAX_INT32);
    return new Promise((resolve, reject) => {
      const call = client.makeUnaryRequest(
        `/${method.parent.typeName}/${method.name}`,
        (bytes: Uint8Array) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length),
        (bytes) => fromBinary(method.output, bytes),
        body,
        metadata,
        { deadline: Date.now() + Math.ceil(timeoutMs) },
        (error, response) => {
          this.#calls.delete(call);
          stopListening();
          if (!error) return resolve(response!);
          if (signal?.aborted) return reject(cancelled(signal, false));
          if (this.#closed) {
            const message = 'The client was closed with a request in flight';
            return reject(new BalsaError('CLOSED', message, { definitelyNotWritten: false }));
          }
          const failure = fromStatus(error, endpoint);
          if (failure.reason === 'TIMEOUT') this.#avoidUntil.set(endpoint, now() + AVOID_MS);
          reject(failure);
        },
      );
      this.#calls.add(call);
      const stopListening = onAbort(signal, () => call.cancel());
    });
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
    for (const call of this.#calls) call.cancel();
    for (const client of [...this.#clients.values(), ...this.#retired]) client.close();
  }

  /** Switches to changed certificates, and returns the headers of a request. */
  async #authenticate(credentials: Credentials, deadline: number, signal?: AbortSignal): Promise<Metadata> {
    if (credentials.reload()) {
      // Requests in flight finish on their connections, which stay open until the next change.
      for (const client of this.#retired) client.close();
      this.#retired = [...this.#clients.values()];
      this.#clients.clear();
    }
    let timer: NodeJS.Timeout | undefined;
    const expired = new Promise<never>((_, reject) => {
      const fail = () => reject(new BalsaError('TIMEOUT', 'The token function did not return in time'));
      timer = setTimeout(fail, Math.max(1, deadline - now()));
    });
    return untilCancelled(Promise.race([credentials.metadata(), expired]), signal).finally(() => clearTimeout(timer));
  }

  /** Only an established connection gets a request. A failure to connect is therefore a definite outcome. */
  async #connect(preferred: string | undefined, deadline: number, signal?: AbortSignal): Promise<[string, Client]> {
    // Brokers take turns, so that one with stale metadata or without a quorum cannot fail every retry.
    const first = this.#rotation++ % this.#endpoints.length;
    for (;;) {
      this.#checkOpen(signal);
      const candidates = [...this.#endpoints.slice(first), ...this.#endpoints.slice(0, first)];
      if (preferred && !this.#singleAddress) candidates.unshift(preferred);
      const state = (endpoint: string) => this.#client(endpoint).getChannel().getConnectivityState(true);
      const ready = (endpoint: string) => state(endpoint) === connectivityState.READY;
      const endpoint =
        candidates.find((candidate) => (this.#avoidUntil.get(candidate) ?? 0) <= now() && ready(candidate)) ??
        candidates.find(ready);
      if (endpoint !== undefined) return [endpoint, this.#client(endpoint)];
      const failed = candidates.filter((candidate) => state(candidate) === connectivityState.TRANSIENT_FAILURE);
      const rejection = failed.map((candidate) => this.#credentials?.handshakeFailure(candidate)).find(Boolean);
      if (rejection && (failed.length === candidates.length || now() >= deadline)) throw rejection;
      if (now() >= deadline) {
        const message = `No broker is reachable at ${this.#endpoints.join(', ')}. Check bootstrapServers and the brokers.`;
        throw new BalsaError('NETWORK', message);
      }
      await this.sleep(CONNECT_POLL_MS, signal);
    }
  }

  #client(endpoint: string): Client {
    let client = this.#clients.get(endpoint);
    if (!client) {
      client = new Client(endpoint, this.#credentials?.forChannel() ?? credentials.createInsecure(), CHANNEL_OPTIONS);
      this.#clients.set(endpoint, client);
    }
    return client;
  }

  #checkOpen(signal?: AbortSignal): void {
    throwIfCancelled(signal);
    if (this.#closed) throw closedError();
  }
}
