import { integer } from './options.js';
import type { ConsumerRecord } from './records.js';

export const MAX_DELAY_MS = 7 * 86_400_000;

/** A record that is locked for this consumer. */
export interface Delivery {
  readonly record: ConsumerRecord;
  /** 1 for the first delivery. */
  readonly deliveryCount: number;
  /** Names this delivery. Any consumer of the group can acknowledge it, also after a failover. */
  readonly receipt: string;
  /** How long the lock lasts, from shortly before the record was received. */
  readonly lockMs: number;
}

/** Ends or renews a lock. */
export interface Acknowledgement {
  receipt: string;
  /**
   * `accept` finishes the record. `release` has it delivered again, up to the group's delivery limit. `reject`
   * dead-letters it, or drops it if the group has no dead-letter topic. `renew` starts the lock again. `return` makes a
   * record that was not processed available at once, and this delivery does not count.
   */
  type: 'accept' | 'release' | 'reject' | 'renew' | 'return';
  /** For `release` and `reject`. A dead-letter record carries its first 1,024 bytes. */
  reason?: string;
  /** For `release`: the time until the next delivery, up to 7 days. Default: the group's backoff. */
  delayMs?: number;
}

/** Thrown by a handler, with a reason, to dead-letter its record. Without a dead-letter topic, it is dropped. */
export class Reject extends Error {
  override readonly name = 'Reject';
}

/** Thrown by a handler to release its record with a delay of up to 7 days. Counts toward the delivery limit. */
export class RetryAfter extends Error {
  override readonly name = 'RetryAfter';
  readonly delayMs: number;

  constructor(delayMs: number, reason?: string) {
    super(reason);
    this.delayMs = integer('delayMs', Math.ceil(delayMs), 0, MAX_DELAY_MS);
  }
}
