import { randomUUID } from 'node:crypto';
import { signalOf, untilCancelled, type Cancellable } from './cancellation.js';
import type { Cluster } from './cluster.js';
import { Coordinator } from './coordinator.js';
import { amend, BalsaError, hasReason } from './errors.js';
import { OffsetService } from './gen/balsa/v1/offset_pb.js';
import { TransactionOutcome, TransactionService } from './gen/balsa/v1/transaction_pb.js';
import { offsetsToWire, type GroupOffsets } from './records.js';
import { SerialQueue } from './sync.js';
import { Transaction } from './transaction.js';

/** The values complete the message of a call in the wrong state. */
const STATES = {
  new: 'before initTransactions',
  ready: 'between transactions. Call beginTransaction.',
  open: 'in a transaction. Commit or abort it first.',
  busy: 'while initTransactions, a commit or an abort is running. Await it first.',
  commitUnknown: 'until the commit has completed. Call commitTransaction again.',
  abortUnknown: 'until the abort has completed. Call abortTransaction again.',
};
type State = keyof typeof STATES;

/** One transaction of a producer. It never affects a later one. */
export interface TransactionScope extends AsyncDisposable {
  /** See `Producer.commitTransaction`. */
  commit(options?: Cancellable): Promise<void>;
  /** See `Producer.abortTransaction`. */
  abort(options?: Cancellable): Promise<void>;
  /** Aborts, unless the transaction has ended or may have committed. It never commits. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The transactions of one producer. See transaction.proto for the protocol. */
export class Transactions {
  readonly coordinator: Coordinator;
  readonly #cluster: Cluster;
  readonly #timeoutMs: number;
  readonly #drainRecords: (signal?: AbortSignal) => Promise<void>;
  readonly #instanceId = randomUUID();
  readonly #offsetCommits = new SerialQueue();
  /** The running commit or abort. */
  readonly #ending = new SerialQueue();
  #state: State = 'new';
  #current: Transaction;
  #commitSequence = 0n;
  /** Of the group whose offsets were sent last. */
  #group: Coordinator | undefined;

  /** `drainRecords` waits until all records of the producer have completed. */
  constructor(cluster: Cluster, id: string, timeoutMs: number, drainRecords: (signal?: AbortSignal) => Promise<void>) {
    this.#cluster = cluster;
    this.coordinator = new Coordinator(cluster, 'transactionalId', id);
    this.#timeoutMs = timeoutMs;
    this.#drainRecords = drainRecords;
    this.#current = new Transaction(id, { producerId: -1n, producerEpoch: -1 });
  }

  checkUninitialized(method: string): void {
    if (this.#state !== 'new') {
      throw new BalsaError('ILLEGAL_STATE', `${method} cannot be called after initTransactions`);
    }
  }

  async init(options?: Cancellable): Promise<void> {
    const limits = this.#cluster.limits(options);
    this.checkUninitialized('initTransactions');
    this.#state = 'busy';
    const request = { transactionTimeoutMs: this.#timeoutMs, instanceId: this.#instanceId };
    try {
      this.#advance(await this.coordinator.request(TransactionService.method.initTransactions, request, limits));
    } catch (error) {
      this.#state = 'new';
      throw amend(error, { fatal: !isInterruption(error) });
    }
  }

  begin(): TransactionScope {
    this.#require('beginTransaction', 'ready');
    this.#state = 'open';
    const transaction = this.#current;
    const end = async (method: 'commit' | 'abort', options?: Cancellable) => {
      if (transaction !== this.#current)
        throw new BalsaError('ILLEGAL_STATE', `${method} cannot be called after the transaction has ended`);
      await this[method](options);
    };
    return {
      commit: (options) => end('commit', options),
      abort: (options) => end('abort', options),
      [Symbol.asyncDispose]: () => this.abortIfOpen(transaction),
    };
  }

  /** Returns the open transaction, if it still accepts writes. */
  writable(method: string): Transaction {
    this.#require(method, 'open');
    this.#current.throwIfFailed();
    return this.#current;
  }

  async sendOffsets(offsets: GroupOffsets, options?: Cancellable): Promise<void> {
    const transaction = this.writable('sendOffsets');
    await transaction.guard(() => {
      const limits = this.#cluster.limits(options);
      const request = {
        ...offsetsToWire(offsets),
        transaction: transaction.producer,
        commitSequence: ++this.#commitSequence,
      };
      return this.#offsetCommits.runUnlessCancelled(limits.signal, async () => {
        if (request.offsets.length === 0) return;
        if (this.#group?.name !== request.group) this.#group = new Coordinator(this.#cluster, 'group', request.group);
        await this.#group.request(OffsetService.method.commitOffsets, request, limits);
      });
    });
  }

  async commit(options?: Cancellable): Promise<void> {
    const signal = signalOf(options);
    const isRetry = this.#require('commitTransaction', 'open', 'commitUnknown') === 'commitUnknown';
    await this.#end(TransactionOutcome.COMMIT, signal, (failure) => {
      this.#state = 'open';
      if (failure.abortable || failure.fatal) return failure;
      const error = amend(failure, isRetry ? { definitelyNotWritten: false } : {});
      if (isInterruption(error) && !error.definitelyNotWritten) {
        this.#state = 'commitUnknown';
        return callAgain('commitTransaction', error);
      }
      return isInterruption(error) || error.reason === 'TRANSACTION_ABORTED'
        ? this.#current.fail(amend(error, { definitelyNotWritten: true }))
        : this.#current.fail(error, true);
    });
  }

  async abort(options?: Cancellable): Promise<void> {
    const signal = signalOf(options);
    this.#require('abortTransaction', 'open', 'abortUnknown');
    this.#current.fail(new BalsaError('TRANSACTION_ABORTED', 'The application aborted the transaction'));
    await this.#end(TransactionOutcome.ABORT, signal, (error) => {
      this.#state = 'abortUnknown';
      return isInterruption(error) ? callAgain('abortTransaction', error) : this.#current.fail(error, true);
    });
  }

  /** Waits for a running commit or abort, and then aborts the transaction if it is still open. */
  async abortIfOpen(transaction = this.#current): Promise<void> {
    while (transaction === this.#current && this.#state === 'busy' && !this.#ending.idle) await this.#ending.drained();
    if (transaction !== this.#current || transaction.isFatal) return;
    if (this.#state === 'open' || this.#state === 'abortUnknown') await this.abort();
  }

  /** Ends the transaction after all of its writes. `onFailure` sets the state, and returns the error to throw. */
  #end(
    outcome: TransactionOutcome,
    signal: AbortSignal | undefined,
    onFailure: (error: BalsaError) => BalsaError,
  ): Promise<void> {
    this.#state = 'busy';
    return this.#ending.run(async () => {
      try {
        await untilCancelled(this.#current.settled(), signal);
        await this.#drainRecords(signal);
        if (outcome === TransactionOutcome.COMMIT) this.#current.throwIfFailed();
        const request = { transaction: this.#current.producer, outcome };
        const limits = this.#cluster.limits({ signal });
        this.#advance(await this.coordinator.request(TransactionService.method.endTransaction, request, limits));
      } catch (error) {
        throw onFailure(amend(error));
      }
    });
  }

  #advance(next: { producerId: bigint; producerEpoch: number }): void {
    this.#current = new Transaction(this.coordinator.name, next);
    this.#state = 'ready';
  }

  #require(method: string, ...allowed: State[]): State {
    if (this.#current.isFatal) this.#current.throwIfFailed();
    if (allowed.includes(this.#state)) return this.#state;
    throw new BalsaError('ILLEGAL_STATE', `${method} cannot be called ${STATES[this.#state]}`);
  }
}

/** True if the client gave up on a request that it may repeat. */
function isInterruption(error: unknown): boolean {
  return hasReason(error, 'TIMEOUT', 'CANCELLED');
}

function callAgain(method: string, error: BalsaError): BalsaError {
  return new BalsaError(error.reason, `${error.message}. Call ${method} again.`, error);
}
