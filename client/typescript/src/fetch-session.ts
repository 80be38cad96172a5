import { MAX_INT32 } from './options.js';
import type { PartitionState } from './partition-state.js';
import { nameOf, targetOf, type TopicPartition } from './records.js';

export const MAX_SESSION_PARTITIONS = 20_000;

/**
 * Tracks the partitions that a broker is fetching for this consumer (KIP-227), one request at a time. A partition is a
 * member only while the broker has its current position. Unless the broker accepts the session, every response resets
 * it.
 */
export class FetchSession {
  readonly endpoint: string;
  /** If not empty, a follower may serve the requests and a leader may redirect them (KIP-392). */
  readonly rack: string;
  /** By `nameOf`. */
  readonly members = new Map<string, PartitionState>();
  readonly #forgotten = new Map<string, TopicPartition>();
  readonly #onRemoved: (state: PartitionState) => void;
  id = 0;
  /** Of the next request; zero for a full one. */
  epoch = 0;
  waiting = false;

  constructor(endpoint: string, rack: string, onRemoved: (state: PartitionState) => void) {
    this.endpoint = endpoint;
    this.rack = rack;
    this.#onRemoved = onRemoved;
  }

  /** The response in flight no longer applies to the partition. */
  remove(state: PartitionState): void {
    this.members.delete(nameOf(state));
    this.#forgotten.set(nameOf(state), targetOf(state));
    state.session = undefined;
    this.#onRemoved(state);
  }

  /** Returns the session field of the request that lists these partitions. */
  begin(added: PartitionState[]): { id: number; epoch: number; forgotten: TopicPartition[] } {
    for (const state of added) {
      this.members.set(nameOf(state), state);
      this.#forgotten.delete(nameOf(state));
      state.session = this;
    }
    const forgotten = [...this.#forgotten.values()];
    this.#forgotten.clear();
    this.waiting = true;
    return { id: this.id, epoch: this.epoch, forgotten };
  }

  accept(id: number): void {
    this.id = id;
    this.epoch = (this.epoch % MAX_INT32) + 1;
    this.waiting = false;
    if (id === 0) this.reset();
  }

  /** Removes all members. The next request is a full one, which also closes the broker's session. */
  reset(): void {
    for (const state of this.members.values()) this.remove(state);
    this.#forgotten.clear();
    this.epoch = 0;
    this.waiting = false;
  }
}
