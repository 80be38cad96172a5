import { amend, BalsaError, hasReason } from './errors.js';

const FATAL = ['PRODUCER_FENCED', 'UNKNOWN_TRANSACTIONAL_ID', 'INVALID_TRANSACTION_STATE', 'WRONG_CLUSTER', 'CLOSED'];

/** The identity of one transaction, and the error that keeps it from committing. */
export class Transaction {
  readonly producer: { transactionalId: string; producerId: bigint; producerEpoch: number };
  #error: BalsaError | undefined;

  constructor(transactionalId: string, { producerId, producerEpoch }: { producerId: bigint; producerEpoch: number }) {
    this.producer = { transactionalId, producerId, producerEpoch };
  }

  get isFatal(): boolean {
    return this.#error?.fatal ?? false;
  }

  /** Returns the error as abortable or fatal. The transaction keeps its first error, or its first fatal one. */
  fail(cause: unknown, fatal = hasReason(cause, ...FATAL)): BalsaError {
    const error = amend(cause, { fatal, abortable: !fatal, retriable: false });
    if (!this.#error || (fatal && !this.#error.fatal)) this.#error = error;
    return error;
  }

  throwIfFailed(): void {
    const cause = this.#error;
    if (!cause) return;
    const details = { ...cause, definitelyNotWritten: true, cause };
    throw new BalsaError(cause.reason, `The transaction has failed: ${cause.message}`, details);
  }
}
