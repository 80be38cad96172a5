import type { BalsaError } from './errors.js';
import { IsolationLevel as WireIsolationLevel } from './gen/balsa/v1/common_pb.js';
import { suggest } from './suggestion.js';

/** Options of all clients. Times are in milliseconds. */
export interface ClientOptions {
  /** `host:port` of one or more brokers, as an array or separated by commas. */
  bootstrapServers: string | readonly string[];
  /** Names the client in quotas, groups, and the rules and verdicts of tests. Default: `balsa-typescript`. */
  clientId?: string;
  /** Never connect to the addresses that brokers advertise. Set it behind a proxy or port forward. Default: false. */
  singleAddress?: boolean;
  /** Turns on TLS, and identifies the client. Default: plaintext. */
  security?: SecurityOptions;
  /** How long one attempt of a request may make no progress. Writes on a slow link get longer. Default: 10,000. */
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
  /** False for a `SASL_PLAINTEXT` listener. Others on the network can then read the password or token. Default: true. */
  tls?: boolean;
}

/** `read_committed` omits the records of aborted transactions, and stops at the first open transaction. */
export type IsolationLevel = 'read_uncommitted' | 'read_committed';

export function isolation(level: IsolationLevel = 'read_uncommitted'): WireIsolationLevel {
  return oneOf('isolationLevel', level, ['read_uncommitted', 'read_committed']) === 'read_committed'
    ? WireIsolationLevel.READ_COMMITTED
    : WireIsolationLevel.READ_UNCOMMITTED;
}

/** The result of `typeOf` for each option. */
export type OptionTypes<T> = Record<
  keyof T,
  'string' | 'number' | 'bigint' | 'boolean' | 'object' | 'array' | 'function' | 'AbortSignal' | 'any'
>;

const CLIENT_OPTIONS: OptionTypes<ClientOptions> = {
  bootstrapServers: 'any',
  clientId: 'string',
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

export function checkTypes<T extends object>(options: T, expected: OptionTypes<T>, kind = 'an option'): void {
  if (typeOf(options) !== 'object') {
    throw new TypeError(`Expected an object { ${Object.keys(expected).join(', ')} }, not ${typeOf(options)}`);
  }
  for (const name of Object.keys(options) as (keyof T & string)[]) {
    if (!Object.hasOwn(expected, name)) {
      const known = Object.keys(expected);
      const similar = suggest(name, known);
      throw new RangeError(
        `${name} is not ${kind}.${similar ? ` Did you mean ${similar}?` : ''} Known: ${known.join(', ')}`,
      );
    }
    if (options[name] != null && expected[name] !== 'any') checkType(name, options[name], expected[name]);
  }
}

export function checkType(name: string, value: unknown, type: string): void {
  if (typeOf(value) !== type) throw new RangeError(`${name} must be of type ${type}, not ${typeOf(value)}`);
}

function typeOf(value: unknown): string {
  if (typeof value !== 'object') return typeof value;
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  // Unlike instanceof, this accepts the signals of other realms, such as a test runner's.
  return 'aborted' in value && 'addEventListener' in value ? 'AbortSignal' : 'object';
}

export const DEFAULT_CLIENT_ID = 'balsa-typescript';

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
