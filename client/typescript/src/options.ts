import type { BalsaError } from './errors.js';
import { IsolationLevel as WireIsolationLevel } from './gen/balsa/v1/common_pb.js';

/** Options of all clients. Times are in milliseconds. */
export interface ClientOptions {
  /** `host:port` of one or more brokers, as an array or separated by commas. */
  bootstrapServers: string | readonly string[];
  /** Never connect to the addresses that brokers advertise. Set it behind a proxy or port forward. Default: false. */
  singleAddress?: boolean;
  /** Turns on TLS, and identifies the client. Default: plaintext. */
  security?: SecurityOptions;
  /** The time limit of one attempt of a request. Default: 10,000. */
  requestTimeoutMs?: number;
  /** The time limit of an admin operation, commit or lookup, including retries. Default: 60,000. */
  apiTimeoutMs?: number;
  /** Receives failures that no call reports, such as offset resets. Must not throw. Default: `process.emitWarning`. */
  onWarning?: (warning: BalsaError) => void;
}

/** The client verifies each broker's certificate and host name. It notices changed files within five seconds. */
export interface SecurityOptions {
  /** The PEM certificates that issue the brokers' certificates. Default: the public authorities of Node.js. */
  caFile?: string;
  /** The client's PEM certificate chain. A password or token takes precedence over it. */
  certificateFile?: string;
  /** The unencrypted PEM key of `certificateFile`. */
  keyFile?: string;
  user?: string;
  password?: string;
  /** A JWT, or a function that returns one. The function runs before every request, so it should cache the token. */
  token?: string | (() => string | Promise<string>);
  /** A file that holds a JWT, as an alternative to `token`. */
  tokenFile?: string;
}

/** `read_committed` omits the records of aborted transactions, and stops at the first open transaction. */
export type IsolationLevel = 'read_uncommitted' | 'read_committed';

export function isolation(level: IsolationLevel = 'read_uncommitted'): WireIsolationLevel {
  return oneOf('isolationLevel', level, ['read_uncommitted', 'read_committed']) === 'read_committed'
    ? WireIsolationLevel.READ_COMMITTED
    : WireIsolationLevel.READ_UNCOMMITTED;
}

/** The `typeof` of each option. */
type OptionTypes<T> = Record<keyof T, 'string' | 'number' | 'boolean' | 'object' | 'function' | 'any'>;

const CLIENT_OPTIONS: OptionTypes<ClientOptions> = {
  bootstrapServers: 'any',
  singleAddress: 'boolean',
  security: 'object',
  requestTimeoutMs: 'number',
  apiTimeoutMs: 'number',
  onWarning: 'function',
};

/** Rejects unknown and mistyped options, which no compiler checks for JavaScript callers. */
export function checkOptions<T extends ClientOptions>(
  options: T,
  own: OptionTypes<Omit<T, keyof ClientOptions>>,
): void {
  checkTypes<ClientOptions>(options, { ...CLIENT_OPTIONS, ...own });
}

export function checkTypes<T extends object>(options: T, expected: OptionTypes<T>): void {
  const types = new Map<string, string>(Object.entries(expected));
  for (const [name, value] of Object.entries(options)) {
    const type = types.get(name);
    if (!type) throw new RangeError(`${name} is not an option; the options are ${[...types.keys()].join(', ')}`);
    if (value != null && type !== 'any' && typeof value !== type) {
      throw new RangeError(`${name} must be of type ${type}, not ${typeof value}`);
    }
  }
}

export const MAX_INT32 = 0x7fff_ffff;

export function integer(name: string, value: number, min: number, max = Number.MAX_SAFE_INTEGER): number {
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw new RangeError(`${name} must be an integer from ${min} to ${max}, not ${value}`);
}

/** Validates a timeout, which may be `Infinity`. */
export function duration(name: string, value: number): number {
  if (typeof value === 'number' && value >= 0) return value;
  throw new RangeError(`${name} must be a number of milliseconds, at least 0, not ${value}`);
}

export function oneOf<const T extends string>(name: string, value: T, allowed: readonly T[]): T {
  if (allowed.includes(value)) return value;
  throw new RangeError(`${name} must be one of ${allowed.join(', ')}, not ${value}`);
}
