import { integer, MAX_INT32 } from './options.js';
import type { Bytes } from './records.js';

const SEED = 0x9747b28c;
const MULTIPLIER = 0x5bd1e995;

/** The 32-bit MurmurHash2 with Kafka's seed, as a signed integer. */
export function murmur2(key: Uint8Array): number {
  const data = Buffer.from(key.buffer, key.byteOffset, key.length);
  const tail = data.length % 4;
  let hash = SEED ^ data.length;
  for (let at = 0; at < data.length - tail; at += 4) {
    const word = Math.imul(data.readInt32LE(at), MULTIPLIER);
    hash = Math.imul(hash, MULTIPLIER) ^ Math.imul(word ^ (word >>> 24), MULTIPLIER);
  }
  if (tail > 0) hash = Math.imul(hash ^ data.readUIntLE(data.length - tail, tail), MULTIPLIER);
  hash = Math.imul(hash ^ (hash >>> 13), MULTIPLIER);
  return hash ^ (hash >>> 15);
}

/** Returns the partition that Balsa's clients and Kafka's Java client choose for a key. */
export function partitionForKey(key: Bytes, partitions: number): number {
  const hash = murmur2(typeof key === 'string' ? Buffer.from(key) : key);
  return (hash & MAX_INT32) % integer('partitions', partitions, 1);
}

/** Sends one batch's worth of records without a key to each partition of a topic in turn (KIP-794). */
export class StickyPartitioner {
  readonly #batchBytes: number;
  #rotation = Math.floor(Math.random() * MAX_INT32);
  #bytes = 0;

  constructor(batchBytes: number) {
    this.#batchBytes = batchBytes;
  }

  next(bytes: number, partitions: number): number {
    this.#bytes += bytes;
    if (this.#bytes > this.#batchBytes) {
      this.#bytes = bytes;
      this.#rotation++;
    }
    return this.#rotation % partitions;
  }
}
