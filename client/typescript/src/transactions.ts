import { randomUUID } from 'node:crypto';
import type { Cluster } from './cluster.js';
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

/** The transactions of one producer. See transaction.proto for the protocol. */
export class Transactions {
  readonly id: string;
  readonly #cluster: Cluster;
  readonly #timeoutMs: number;
  readonly #drainRecords: () => Promise<void>;
  readonly #instanceId = randomUUID();
  readonly #requests = new SerialQueue();
  #state: State = 'new';
  #current: Transaction;
  #commitSequence = 0n;

  /** `drainRecords` waits until all records of the producer have completed. */
  constructor(cluster: Cluster, id: string, timeoutMs: number, drainRecords: () => Promise<void>) {
    this.#cluster = cluster;
    this.id = id;
    this.#timeoutMs = timeoutMs;
    this.#drainRecords = drainRecords;
    this.#current = new Transaction(id, { producerId: -1n, producerEpoch: -1 });
  }

  checkUninitialized(method: string): void {
    if (this.#state !== 'new') {
      throw new BalsaError('ILLEGAL_STATE', `${method} cannot be called after initTransactions`);
    }
  }

  async init(): Promise<void> {
    this.checkUninitialized('initTransactions');
    this.#state = 'busy';
    const request = { transactionalId: this.id, transactionTimeoutMs: this.#timeoutMs, instanceId: this.#instanceId };
    try {
      this.#advance(await this.#cluster.request(TransactionService.method.initTransactions, request));
    } catch (error) {
      this.#state = 'new';
      throw amend(error, { fatal: !hasReason(error, 'TIMEOUT') });
    }
  }

  begin(): void {
    this.#require('beginTransaction', 'ready');
    this.#state = 'open';
  }

  /** Returns the open transaction, if it still accepts writes. */
  writable(method: string): Transaction {
    this.#require(method, 'open');
    this.#current.throwIfFailed();
    return this.#current;
  }

  async sendOffsets(offsets: GroupOffsets): Promise<void> {
    const transaction = this.writable('sendOffsets');
    const deadline = this.#cluster.deadline();
    await this.#requests.run(async () => {
      try {
        if (offsets.offsets.length === 0) return;
        const request = {
          ...offsetsToWire(offsets),
          transaction: transaction.producer,
          commitSequence: ++this.#commitSequence,
        };
        await this.#cluster.request(OffsetService.method.commitOffsets, request, deadline);
      } catch (error) {
        const failure = transaction.fail(error);
        throw error instanceof BalsaError ? failure : error;
      }
    });
  }

  async commit(): Promise<void> {
    const isRetry = this.#require('commitTransaction', 'open', 'commitUnknown') === 'commitUnknown';
    await this.#ending('open', async () => {
      this.#current.throwIfFailed();
      await this.#end(TransactionOutcome.COMMIT).catch((thrown: unknown) => {
        const error = amend(thrown, isRetry ? { definitelyNotWritten: false } : {});
        if (error.reason === 'TIMEOUT' && !error.definitelyNotWritten) {
          this.#state = 'commitUnknown';
          throw new BalsaError('TIMEOUT', `${error.message}. Call commitTransaction again.`, error);
        }
        throw hasReason(error, 'TIMEOUT', 'TRANSACTION_ABORTED')
          ? this.#current.fail(amend(error, { definitelyNotWritten: true }))
          : this.#current.fail(error, true);
      });
    });
  }

  async abort(): Promise<void> {
    this.#require('abortTransaction', 'open', 'abortUnknown');
    this.#current.fail(new BalsaError('TRANSACTION_ABORTED', 'The application aborted the transaction'));
    await this.#ending('abortUnknown', () =>
      this.#end(TransactionOutcome.ABORT).catch((thrown: unknown) => {
        const error = amend(thrown);
        if (error.reason !== 'TIMEOUT') throw this.#current.fail(error, true);
        throw new BalsaError('TIMEOUT', `${error.message}. Call abortTransaction again.`, error);
      }),
    );
  }

  /** Waits for a running commit or abort, and then aborts the transaction if it is still open. */
  async abortIfOpen(): Promise<void> {
    if (this.#state === 'busy') await this.#requests.drained();
    if ((this.#state === 'open' || this.#state === 'abortUnknown') && !this.#current.isFatal) await this.abort();
  }

  /** Runs the action after all writes of the transaction. It leaves the state `otherwise` unless it sets another. */
  #ending(otherwise: State, action: () => Promise<void>): Promise<void> {
    this.#state = 'busy';
    return this.#requests.run(async () => {
      try {
        await this.#drainRecords();
        await action();
      } finally {
        if (this.#state === 'busy') this.#state = otherwise;
      }
    });
  }

  async #end(outcome: TransactionOutcome): Promise<void> {
    const request = { transaction: this.#current.producer, outcome };
    this.#advance(await this.#cluster.request(TransactionService.method.endTransaction, request));
  }

  #advance(next: { producerId: bigint; producerEpoch: number }): void {
    this.#current = new Transaction(this.id, next);
    this.#state = 'ready';
  }

  #require(method: string, ...allowed: State[]): State {
    if (this.#current.isFatal) this.#current.throwIfFailed();
    if (allowed.includes(this.#state)) return this.#state;
    throw new BalsaError('ILLEGAL_STATE', `${method} cannot be called ${STATES[this.#state]}`);
  }
}
