import { isIP, type Socket } from 'node:net';
import { Client, connectivityState, type ChannelCredentials, type Metadata } from '@grpc/grpc-js';
import type { BalsaError } from './errors.js';
import { MAX_INT32 } from './options.js';
import { now } from './sync.js';
import { fromStatus } from './wire-errors.js';

const OPTIONS = {
  'grpc.keepalive_time_ms': 20_000,
  // A ping may wait behind records. Probes detect failures.
  'grpc.keepalive_timeout_ms': 120_000,
  'grpc.keepalive_permit_without_calls': 1,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1_000,
  'grpc.max_receive_message_length': 128 << 20,
  // The default of 64 KiB never grows. The sizes that requests ask for bound the memory.
  'grpc-node.flow_control_window': 8 << 20,
  'grpc.enable_retries': 0,
  'grpc.service_config_disable_resolution': 1,
  // Otherwise all channels to a broker would share one connection.
  'grpc.use_local_subchannel_pool': 1,
};
const DIAL_TIMEOUT_MS = 5_000;
const HANDSHAKE_TIMEOUT_MS = 20_000;

/** A `stuck` channel has to be replaced, because grpc-js sets no time limit for connecting. */
export type ChannelState = 'ready' | 'connecting' | 'failed' | 'stuck';

export interface WireRequest {
  readonly path: string;
  readonly body: Uint8Array;
  readonly metadata: Metadata;
  readonly deadline: number;
}

/** A gRPC channel to one address, with a view of its sockets. */
export class Channel {
  readonly endpoint: string;
  readonly #client: Client;
  /** With the bytes read at the last look. */
  readonly #sockets = new Map<Socket, number>();
  #connectBy = Infinity;
  #closed = false;

  /** Takes over the credentials, which must be a new object. */
  constructor(endpoint: string, credentials: ChannelCredentials) {
    this.endpoint = endpoint;
    // Credentials are the only extension point of grpc-js that sees the socket.
    const createConnector = credentials._createSecureConnector.bind(credentials);
    credentials._createSecureConnector = (...parameters) => {
      const connector = createConnector(...parameters);
      const [waitForReady, connect] = [connector.waitForReady.bind(connector), connector.connect.bind(connector)];
      connector.waitForReady = () => {
        this.#connectBy = now() + DIAL_TIMEOUT_MS;
        return waitForReady();
      };
      connector.connect = async (socket) => {
        if (this.#closed) throw new Error('The channel is closed');
        this.#connectBy = now() + HANDSHAKE_TIMEOUT_MS;
        this.#sockets.set(socket, 0);
        socket.once('close', () => this.#sockets.delete(socket));
        return connect(socket);
      };
      return connector;
    };
    // grpc-js 1.14 sends the host as the TLS server name, and Node.js 26 rejects an IP address there (RFC 6066).
    const names = isIP(hostOf(endpoint))
      ? { 'grpc.ssl_target_name_override': 'balsa.invalid', 'grpc.default_authority': endpoint }
      : {};
    this.#client = new Client(endpoint, credentials, { ...OPTIONS, ...names });
  }

  /** Also starts to connect. A channel is ready once the broker has sent its HTTP/2 settings. */
  state(): ChannelState {
    const state = this.#client.getChannel().getConnectivityState(true);
    if (state === connectivityState.READY) {
      this.#connectBy = Infinity;
      return 'ready';
    }
    if (now() >= this.#connectBy) return 'stuck';
    return state === connectivityState.TRANSIENT_FAILURE ? 'failed' : 'connecting';
  }

  /** Returns how many bytes have arrived since the previous call. */
  takeBytesRead(): number {
    let bytes = 0;
    for (const [socket, before] of this.#sockets) {
      bytes += socket.bytesRead - before;
      this.#sockets.set(socket, socket.bytesRead);
    }
    return bytes;
  }

  /** Starts a call, and returns a function that cancels it. `onHeaders` marks the start of the response. */
  send(request: WireRequest, onHeaders: () => void, onEnd: (outcome: Uint8Array | BalsaError) => void): () => void {
    const timeoutMs = Math.ceil(request.deadline - now());
    const call = this.#client.makeUnaryRequest(
      request.path,
      (bytes: Uint8Array) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length),
      (bytes) => bytes,
      request.body,
      request.metadata,
      timeoutMs < MAX_INT32 ? { deadline: Date.now() + timeoutMs } : {},
      (error, response) => onEnd(error ? fromStatus(error, this.endpoint) : response!),
    );
    call.once('metadata', onHeaders);
    return () => call.cancel();
  }

  /** `reset` discards unsent bytes, which would otherwise compete with their own retry for the link. */
  close(reset: boolean): void {
    this.#closed = true;
    for (const socket of this.#sockets.keys()) {
      socket.on('error', () => {}).unref();
      if (reset && socket.writable) socket.resetAndDestroy();
    }
    this.#client.close();
  }
}

/** Returns the host of `host:port`, without the brackets of an IPv6 address. */
export function hostOf(endpoint: string): string {
  return endpoint.slice(0, endpoint.lastIndexOf(':')).replace(/^\[|]$/g, '');
}
