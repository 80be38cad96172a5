import type { Reason } from './gen/balsa/v1/reasons_pb.js';

/** A reason from docs/reference/errors.md, or one that the client detects. Later brokers may add reasons. */
export type ErrorReason =
  | Exclude<keyof typeof Reason, 'UNSPECIFIED'>
  /** No broker is reachable, or a connection failed. */
  | 'NETWORK'
  /** A broker's certificate is untrusted, expired or for another host, or its port does not use TLS. */
  | 'TLS_HANDSHAKE_FAILED'
  /** A request or the delivery of a record timed out. `cause` holds the last error, if any. */
  | 'TIMEOUT'
  /** The producer's buffer stayed full for `maxBlockMs`. */
  | 'BUFFER_FULL'
  /** A partition has no position, and `autoOffsetReset` is `none`. */
  | 'NO_OFFSET'
  /** A warning: a stream reads ahead of the application, so automatic commits exclude its records. */
  | 'READ_AHEAD'
  /** A warning: the handler of a queue has thrown `cause`, so its record is released. */
  | 'HANDLER_FAILED'
  /** A warning: a partition, group or queue has had no successful response for 30 s. `cause` holds the last error. */
  | 'NO_PROGRESS'
  /** A warning that ends a `NO_PROGRESS`. */
  | 'PROGRESS_RESUMED'
  /** A call is not allowed with the producer's options or in its current state, and had no effect. */
  | 'ILLEGAL_STATE'
  /** The call's `signal` has aborted. `cause` holds the signal's reason. */
  | 'CANCELLED'
  /** The client is closed. */
  | 'CLOSED'
  | (string & {});

const RETRIABLE: ReadonlySet<ErrorReason> = new Set([
  'NETWORK',
  'TIMEOUT',
  // retriable: begin (generated from ErrorReason.java)
  'NOT_LEADER',
  'NO_LEADER',
  'SHUTTING_DOWN',
  'STALE_LEADER_EPOCH',
  'QUORUM_LOST',
  'COMMIT_TIMEOUT',
  'LEADERSHIP_LOST',
  'STREAM_PARTITION_FAILED',
  'THROTTLED',
  'DISK_FULL',
  'NOT_COORDINATOR',
  'UNSTABLE_OFFSET',
  'AUTHENTICATION_UNAVAILABLE',
  'FETCH_SESSION_NOT_FOUND',
  'OBJECT_STORE_UNAVAILABLE',
  // retriable: end
]);

interface ErrorDetails {
  definitelyNotWritten?: boolean;
  retriable?: boolean;
  abortable?: boolean;
  fatal?: boolean;
  retryAfterMs?: number;
  metadata?: Readonly<Record<string, string>>;
  cause?: unknown;
}

/** A failure of a broker, the network or the client. Invalid arguments raise `TypeError` or `RangeError` instead. */
export class BalsaError extends Error {
  /** `AbortError` for `CANCELLED`, as in the APIs of Node.js. */
  override readonly name: 'BalsaError' | 'AbortError';
  /** The stable error code. Match on it, not on the message. */
  readonly reason: ErrorReason;
  /** True if no attempt of the operation took effect or ever will. False if the outcome is unknown. */
  readonly definitelyNotWritten: boolean;
  /** True if the same operation may succeed later. The client has already retried until its timeout. */
  readonly retriable: boolean;
  /** True if the transaction cannot commit. After its abort, the producer can continue. */
  readonly abortable: boolean;
  /** True if the transactional producer can only be closed, for example because a newer one has fenced it. */
  readonly fatal: boolean;
  /** The backoff that the broker suggests, or 0. */
  readonly retryAfterMs: number;
  /** Details from the broker, such as `log_start_offset` for `OFFSET_OUT_OF_RANGE`. */
  readonly metadata: Readonly<Record<string, string>>;

  constructor(reason: ErrorReason, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? {} : { cause: details.cause });
    this.name = reason === 'CANCELLED' ? 'AbortError' : 'BalsaError';
    this.reason = reason;
    this.definitelyNotWritten = details.definitelyNotWritten ?? true;
    this.retriable = details.retriable ?? RETRIABLE.has(reason);
    this.abortable = details.abortable ?? false;
    this.fatal = details.fatal ?? false;
    this.retryAfterMs = details.retryAfterMs ?? 0;
    this.metadata = details.metadata ?? {};
  }
}

/** A partition does not end at the offset that `Producer.append` expected. No attempt was or will be written. */
export class EndOffsetMismatchError extends BalsaError {
  /** The partition's end offset when the leader rejected the write. */
  readonly endOffset: bigint;

  constructor(message: string, endOffset: bigint, details: ErrorDetails = {}) {
    super('END_OFFSET_MISMATCH', message, details);
    this.endOffset = endOffset;
  }
}

export function hasReason(error: unknown, ...reasons: ErrorReason[]): boolean {
  return error instanceof BalsaError && reasons.includes(error.reason);
}

/** True if a broker or the client has rejected credentials or denied access. */
export function isAccessDenied({ reason }: BalsaError): boolean {
  return /^(CREDENTIALS_|TLS_)|_AUTHORIZATION_FAILED$|^TOO_MANY_FAILED_LOGINS$/.test(reason);
}

/** Returns the error as a `BalsaError` with some details replaced. An unexpected exception becomes `INTERNAL`. */
export function amend(error: unknown, details: ErrorDetails = {}): BalsaError {
  return error instanceof BalsaError
    ? new BalsaError(error.reason, error.message, { ...error, cause: error.cause, ...details })
    : new BalsaError('INTERNAL', String(error), { definitelyNotWritten: false, cause: error, ...details });
}

export function closedError(): BalsaError {
  return new BalsaError('CLOSED', 'The client is closed');
}
