export const INITIAL_BYTES = 128 << 10;
const MIN_BYTES = 16 << 10;
const MAX_BYTES = 32 << 20;

/** The bytes that the link to one broker carries in about a second, in one direction. */
export class TransferWindow {
  #bytes = INITIAL_BYTES;
  #completed = 0;

  get bytes(): number {
    return this.#bytes;
  }

  /** Starts to measure a transfer. Call the result when it has succeeded. Times are in milliseconds. */
  begin(startedAt: number): (bytes: number, endedAt: number) => void {
    const before = this.#completed;
    return (bytes, endedAt) => {
      // Overlapping transfers share the link, so they count together.
      const carried = (this.#completed += bytes) - before;
      const seconds = (endedAt - startedAt) / 1_000;
      const perSecond = carried / Math.max(seconds, 0.25);
      this.#set(seconds > 1.5 ? perSecond : Math.max(this.#bytes, perSecond));
    };
  }

  timedOut(): void {
    this.#set(Math.min(this.#bytes / 2, INITIAL_BYTES));
  }

  #set(bytes: number): void {
    this.#bytes = Math.floor(Math.min(Math.max(bytes, MIN_BYTES), MAX_BYTES));
  }
}
