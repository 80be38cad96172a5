import type { Cancellable } from './cancellation.js';
import type { Cluster } from './cluster.js';
import { MAX_DELAY_MS, type Acknowledgement, type Delivery } from './delivery.js';
import { amend, BalsaError, hasReason } from './errors.js';
import { AcknowledgeType, QueueService, type QueueStart } from './gen/balsa/v1/queue_pb.js';
import { checkType, checkTypes, integer, oneOf } from './options.js';
import { fromWire } from './records.js';
import { now } from './sync.js';
import { fromPartitionError } from './wire-errors.js';

const MAX_REASON_BYTES = 1024;
const MAX_ACKNOWLEDGEMENTS = 10_000;
/** Half of the broker's limit, which leaves room for the framing and the other fields. */
const MAX_ACKNOWLEDGE_BYTES = 512 << 10;
const METADATA_MAX_AGE_MS = 30_000;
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

/** Sends each request of a queue once, to any broker. */
export class QueueCalls {
  /** The group's lock duration as last reported. */
  #lockMs = 30_000;
  readonly #cluster: Cluster;
  readonly #queue: Queue;
  #refreshedAt = now();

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
    const sentAt = now();
    const { deliveries, lockMs, waitedMs } = await this.#cluster
      .call(QueueService.method.receive, { ...this.#queue, maxRecords, waitMs, concurrent }, { waitMs, signal })
      .catch((error: unknown) => Promise.reject(error instanceof BalsaError ? classify(error) : error));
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
          deadline,
          signal,
        });
        if (lockMs > 0) locks.push(lockMs);
        this.#lockMs = lockMs || this.#lockMs;
        for (const { error } of results) errors.push(error && classify(fromPartitionError(error)));
      }
    } catch (error) {
      if (!(error instanceof BalsaError) || hasReason(error, 'CLOSED', 'CANCELLED')) throw error;
      const failure = classify(error);
      while (errors.length < actions.length) errors.push(failure);
    }
    return { errors, lockMs: locks.length > 0 ? Math.min(...locks) : 0 };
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

/** An earlier attempt may have taken effect. After `INTERNAL`, as from a failed disk, another broker takes over. */
function classify(error: BalsaError): BalsaError {
  return amend(error, { definitelyNotWritten: false, retriable: error.retriable || error.reason === 'INTERNAL' });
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
