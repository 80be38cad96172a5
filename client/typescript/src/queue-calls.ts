import type { Cancellable } from './cancellation.js';
import type { Cluster } from './cluster.js';
import { MAX_DELAY_MS, type Acknowledgement, type Delivery } from './delivery.js';
import { amend, BalsaError, hasReason } from './errors.js';
import { AcknowledgeType, QueueService, type QueueStart } from './gen/balsa/v1/queue_pb.js';
import { checkType, checkTypes, integer, oneOf } from './options.js';
import { fromWire } from './records.js';
import { now } from './sync.js';
import type { CallOptions } from './transport.js';
import { fromPartitionError } from './wire-errors.js';

const MAX_REASON_BYTES = 1024;
const MAX_ACKNOWLEDGEMENTS = 10_000;
/** Half of the broker's limit, which leaves room for the framing and the other fields. */
const MAX_ACKNOWLEDGE_BYTES = 512 << 10;
const METADATA_MAX_AGE_MS = 30_000;
const MAX_RECEIVE_BYTES = 1 << 20;
/** With shorter locks, a response gets only a part of the transfer window. */
const FULL_WINDOW_LOCK_MS = 8_000;
/** A broker that delivers records may still lack the leaders of some partitions, so the next one gets a turn. */
const TURN_MS = 5_000;
/** Longer than any backoff between two receives. */
const IDLE_MS = 2_000;
const TYPES = {
  accept: AcknowledgeType.ACCEPT,
  release: AcknowledgeType.RELEASE,
  reject: AcknowledgeType.REJECT,
  renew: AcknowledgeType.RENEW,
  return: AcknowledgeType.RETURN,
  start: AcknowledgeType.START,
};

/** Only workers send `start`, which renews the lock of a record that is about to run alone. */
export type Action = Omit<Acknowledgement, 'receipt'> | { type: 'start'; reason?: never; delayMs?: never };

export interface Received {
  readonly delivery: Delivery;
  readonly runAlone: boolean;
  /** On the client's clock. The lock lasts at least its duration from then. */
  readonly lockedAt: number;
}

interface Acknowledged {
  /** Of each acknowledgement, in order; may be that of a whole request. */
  readonly errors: (BalsaError | undefined)[];
  /** How long the renewed locks last at least, from the start of the call. */
  readonly lockMs: number;
}

interface Queue {
  readonly group: string;
  readonly topic: string;
  readonly start: QueueStart;
}

/** Sends each request of a queue once. Stays with a broker for a while if it delivers records. */
export class QueueCalls {
  /** The group's lock duration as last reported. */
  #lockMs = 30_000;
  readonly #cluster: Cluster;
  readonly #queue: Queue;
  #refreshedAt = now();
  #turn: { readonly endpoint: string; readonly until: number } | undefined;
  #receives = 0;
  #receivedAt = 0;

  constructor(cluster: Cluster, queue: Queue) {
    this.#cluster = cluster;
    this.#queue = queue;
  }

  /** A `concurrent` caller holds other records meanwhile, and so honors `runAlone`. */
  async receive(
    maxRecords: number,
    waitMs: number,
    { signal, concurrent = false }: Cancellable & { concurrent?: boolean },
  ): Promise<Received[]> {
    const { topic } = this.#queue;
    if (now() - this.#refreshedAt > METADATA_MAX_AGE_MS) {
      this.#refreshedAt = now();
      // Discovers new brokers. The request below reports any lasting failure.
      this.#cluster.metadata([topic], {}).catch(() => {});
    }
    const { progress } = this.#cluster;
    const subject = `queue ${this.#queue.group} on ${topic}`;
    const attempts = progress.expect(subject, () => this.#receives > 0 || now() - this.#receivedAt < IDLE_MS);
    if (this.#turn && now() >= this.#turn.until) this.#turn = undefined;
    let [endpoint, sentAt] = ['', now()];
    const options: CallOptions = {
      endpoint: this.#turn?.endpoint,
      waitMs,
      signal,
      superseded: this.#cluster.failover(topic),
      maxBytes: (windowBytes) =>
        Math.min(Math.ceil(windowBytes * Math.min(1, this.#lockMs / FULL_WINDOW_LOCK_MS)), MAX_RECEIVE_BYTES),
      onRouted: (broker) => {
        attempts.broker = endpoint = broker;
        sentAt = now();
      },
    };
    this.#receives++;
    const { deliveries, lockMs, waitedMs } = await this.#cluster
      .call(QueueService.method.receive, { ...this.#queue, maxRecords, waitMs, concurrent }, options)
      .catch((error: unknown) => {
        throw error instanceof BalsaError ? (attempts.error = this.#failed(error)) : error;
      })
      .finally(() => {
        this.#receives--;
        this.#receivedAt = now();
      });
    progress.succeeded(subject);
    if (deliveries.length === 0) this.#turn = undefined;
    else if (this.#turn?.endpoint !== endpoint) this.#turn = { endpoint, until: now() + TURN_MS };
    this.#lockMs = lockMs || this.#lockMs;
    return deliveries.map(({ receipt, partition, record, deliveryCount, runAlone }) => ({
      delivery: { record: fromWire({ topic, partition }, record!), deliveryCount, receipt, lockMs },
      runAlone,
      lockedAt: sentAt + waitedMs,
    }));
  }

  /** Sends as many requests as the broker's limits require. If one fails, the rest fail with it, unsent. */
  async acknowledge(actions: readonly (Action & { receipt: string })[], signal?: AbortSignal): Promise<Acknowledged> {
    const errors: (BalsaError | undefined)[] = [];
    const locks: number[] = [];
    try {
      for (const acknowledgements of divide(actions.map(toWire))) {
        // Leaves time to get past a frozen broker before the locks expire.
        const deadline = now() + Math.max(1_000, this.#lockMs / 6);
        const request = { group: this.#queue.group, acknowledgements };
        const { results, lockMs } = await this.#cluster.call(QueueService.method.acknowledge, request, {
          endpoint: this.#turn?.endpoint,
          superseded: this.#cluster.failover(this.#queue.topic),
          deadline,
          signal,
        });
        if (lockMs > 0) locks.push(lockMs);
        this.#lockMs = lockMs || this.#lockMs;
        for (const { error } of results) errors.push(error && this.#failed(fromPartitionError(error)));
      }
    } catch (error) {
      if (!(error instanceof BalsaError) || hasReason(error, 'CLOSED', 'CANCELLED')) throw error;
      const failure = this.#failed(error);
      while (errors.length < actions.length) errors.push(failure);
    }
    return { errors, lockMs: locks.length > 0 ? Math.min(...locks) : 0 };
  }

  /** An earlier attempt may have taken effect. After `INTERNAL`, as from a failed disk, another broker takes over. */
  #failed(error: BalsaError): BalsaError {
    const retriable = error.retriable || error.reason === 'INTERNAL';
    if (retriable) this.#turn = undefined;
    this.#cluster.observeFailure(error);
    return amend(error, { definitelyNotWritten: false, retriable });
  }
}

function* divide<T extends { receipt: string; reason: string }>(messages: readonly T[]): Generator<T[]> {
  let part: T[] = [];
  let partBytes = 0;
  for (const message of messages) {
    const bytes = Buffer.byteLength(message.receipt) + Buffer.byteLength(message.reason);
    if (part.length === MAX_ACKNOWLEDGEMENTS || (part.length > 0 && partBytes + bytes > MAX_ACKNOWLEDGE_BYTES)) {
      yield part;
      [part, partBytes] = [[], 0];
    }
    part.push(message);
    partBytes += bytes;
  }
  yield part;
}

export function checkAcknowledgement(acknowledgement: Acknowledgement): void {
  const fields = { receipt: 'string', type: 'string', reason: 'string', delayMs: 'number' } as const;
  checkTypes(acknowledgement, fields, 'a field of an acknowledgement');
  const { receipt, type, delayMs } = acknowledgement;
  checkType('receipt', receipt, 'string');
  oneOf('type', type, ['accept', 'release', 'reject', 'renew', 'return']);
  if (delayMs != null) integer('delayMs', delayMs, 0, MAX_DELAY_MS);
}

function toWire({ receipt, type, reason, delayMs }: Action & { receipt: string }) {
  return {
    receipt,
    type: TYPES[type],
    reason: reason ? truncate(reason) : '',
    delayMs: delayMs == null ? undefined : BigInt(delayMs),
  };
}

function truncate(reason: string): string {
  // Writes no partial character, and replaces lone surrogates.
  const bytes = Buffer.allocUnsafe(MAX_REASON_BYTES);
  return bytes.toString('utf8', 0, bytes.write(reason));
}
