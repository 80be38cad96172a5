import type { Cluster } from './cluster.js';
import { MAX_DELAY_MS, type Acknowledgement, type Delivery } from './delivery.js';
import { amend, BalsaError, hasReason } from './errors.js';
import { AcknowledgeType, QueueService, type QueueStart } from './gen/balsa/v1/queue_pb.js';
import { checkType, checkTypes, integer, oneOf } from './options.js';
import { fromWire } from './records.js';
import { now } from './sync.js';
import { fromPartitionError } from './wire-errors.js';

const MAX_REASON_CHARS = 1024;
const METADATA_MAX_AGE_MS = 30_000;
const TYPES = {
  accept: AcknowledgeType.ACCEPT,
  release: AcknowledgeType.RELEASE,
  reject: AcknowledgeType.REJECT,
  renew: AcknowledgeType.RENEW,
};

interface Queue {
  readonly group: string;
  readonly topic: string;
  readonly start: QueueStart;
}

/** Sends each request of a queue once, to any broker. */
export class QueueCalls {
  /** The group's lock duration as last reported. */
  lockMs = 30_000;
  readonly #cluster: Cluster;
  readonly #queue: Queue;
  #refreshedAt = now();

  constructor(cluster: Cluster, queue: Queue) {
    this.#cluster = cluster;
    this.#queue = queue;
  }

  async receive(maxRecords: number, waitMs: number, signal?: AbortSignal): Promise<Delivery[]> {
    const { topic } = this.#queue;
    if (now() - this.#refreshedAt > METADATA_MAX_AGE_MS) {
      this.#refreshedAt = now();
      // Discovers new brokers. The request below reports any lasting failure.
      this.#cluster.metadata([topic], {}).catch(() => {});
    }
    const { deliveries, lockMs } = await this.#cluster
      .call(QueueService.method.receive, { ...this.#queue, maxRecords, waitMs }, { waitMs, signal })
      .catch((error: unknown) => Promise.reject(error instanceof BalsaError ? classify(error) : error));
    this.lockMs = lockMs || this.lockMs;
    return deliveries.map(({ receipt, partition, record, deliveryCount }) => ({
      record: fromWire({ topic, partition }, record!),
      deliveryCount,
      receipt,
      lockMs,
    }));
  }

  /** Returns the error of each acknowledgement, which may be that of the whole request. */
  async acknowledge(
    acknowledgements: readonly Acknowledgement[],
    signal?: AbortSignal,
  ): Promise<(BalsaError | undefined)[]> {
    const request = { group: this.#queue.group, acknowledgements: acknowledgements.map(toWire) };
    // Leaves time to get past a frozen broker before the locks expire.
    const deadline = now() + Math.max(1_000, this.lockMs / 6);
    try {
      const { results, lockMs } = await this.#cluster.call(QueueService.method.acknowledge, request, {
        deadline,
        signal,
      });
      this.lockMs = lockMs || this.lockMs;
      return results.map(({ error }) => error && classify(fromPartitionError(error)));
    } catch (error) {
      if (!(error instanceof BalsaError) || hasReason(error, 'CLOSED', 'CANCELLED')) throw error;
      return new Array<BalsaError>(acknowledgements.length).fill(classify(error));
    }
  }
}

/** An earlier attempt may have taken effect. After `INTERNAL`, as from a failed disk, another broker takes over. */
function classify(error: BalsaError): BalsaError {
  return amend(error, { definitelyNotWritten: false, retriable: error.retriable || error.reason === 'INTERNAL' });
}

function toWire(acknowledgement: Acknowledgement) {
  const fields = { receipt: 'string', type: 'string', reason: 'string', delayMs: 'number' } as const;
  checkTypes(acknowledgement, fields, 'a field of an acknowledgement');
  const { receipt, type, reason, delayMs } = acknowledgement;
  checkType('receipt', receipt, 'string');
  return {
    receipt,
    type: TYPES[oneOf('type', type, ['accept', 'release', 'reject', 'renew'])],
    reason: reason?.slice(0, MAX_REASON_CHARS),
    delayMs: delayMs == null ? undefined : BigInt(integer('delayMs', delayMs, 0, MAX_DELAY_MS)),
  };
}
