import type { PartitionState } from './partition-state.js';

/** One iterator over a consumer. */
export interface Reader {
  /** It asks for records before the earlier ones are processed, so asking confirms nothing. */
  readsAhead: boolean;
}

/** A stream pulls from an iterator exactly as a loop does, so only the call stack tells them apart. */
export function isCalledByStream(): boolean {
  return /node:internal\/(streams\/(from|pipeline|operators|duplexify)|webstreams\/)/.test(new Error().stack ?? '');
}

/** The records that the application has received but may not have processed. Automatic commits exclude them. */
export class Unprocessed {
  /** The offset of the first such record. It is void once a seek has changed the version of the partition's state. */
  readonly #first = new Map<PartitionState, { offset: bigint; version: number }>();
  /** Undefined for `poll`. */
  #reader: Reader | undefined;

  /** True if a stream may hold records that have not reached the application. */
  get isReadAhead(): boolean {
    return this.#reader?.readsAhead === true && this.#first.size > 0;
  }

  firstOffset(state: PartitionState): bigint | undefined {
    const first = this.#first.get(state);
    return first?.version === state.version ? first.offset : undefined;
  }

  onReturned(state: PartitionState, offset: bigint): void {
    if (this.firstOffset(state) === undefined) this.#first.set(state, { offset, version: state.version });
  }

  /**
   * Asking for more records confirms the earlier ones, unless they went to another iterator, which was abandoned.
   * With `redeliver`, those are returned again.
   */
  onRead(reader: Reader | undefined, redeliver: boolean): void {
    const previous = this.#reader;
    this.#reader = reader;
    if (previous === reader && reader?.readsAhead) return;
    if (redeliver && previous && previous !== reader) {
      for (const state of this.#first.keys()) {
        const offset = this.firstOffset(state);
        if (offset !== undefined) state.rewind(offset);
      }
    }
    this.#first.clear();
  }

  /** The application has declared the records before `offset` processed. */
  confirm(state: PartitionState, offset: bigint): void {
    const first = this.firstOffset(state);
    if (first === undefined || offset <= first) return;
    if (offset < (state.position as bigint)) this.#first.set(state, { offset, version: state.version });
    else this.#first.delete(state);
  }

  forget(state: PartitionState): void {
    this.#first.delete(state);
  }
}
