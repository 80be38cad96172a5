import { amend, BalsaError, hasReason } from './errors.js';
import { Condition } from './sync.js';

const FATAL = ['PRODUCER_FENCED', 'UNKNOWN_TRANSACTIONAL_ID', 'INVALID_TRANSACTION_STATE', 'WRONG_CLUSTER', 'CLOSED'];

/** The identity of one transaction, and the error that keeps it from committing. */
export class Transaction {
  readonly producer: { transactionalId: string; producerId: bigint; producerEpoch: number };
  readonly #callEnded = new Condition();
  #calls = 0;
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

  /** Runs a call whose failure must prevent the commit, even if the application does not await it. */
  async guard(call: () => Promise<void>): Promise<void> {
    this.#calls++;
    try {
      await call();
    } catch (error) {
      const failure = this.fail(error);
      throw error instanceof BalsaError ? failure : error;
    } finally {
      if (--this.#calls === 0) this.#callEnded.notifyAll();
    }
  }

  /** Resolves when no guarded call is running. */
  async settled(): Promise<void> {
    while (this.#calls > 0) await this.#callEnded.wait();
  }

  throwIfFailed(): void {
    const cause = this.#error;
    if (!cause) return;
    const details = { ...cause, definitelyNotWritten: true, cause };
    throw new BalsaError(cause.reason, `The transaction has failed: ${cause.message}`, details);
  }
}
