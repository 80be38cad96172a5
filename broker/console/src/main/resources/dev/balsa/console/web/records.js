// Reads and writes records. A source is `{ topic, topicId, partition, isolationLevel }`.
import { apiError, change, read, sleep, unwrap } from './api.js';
import { decode, fromBase64 } from './bytes.js';
import { readNewest } from './newest.js';

export const READ_UNCOMMITTED = 'ISOLATION_LEVEL_READ_UNCOMMITTED';
export const READ_COMMITTED = 'ISOLATION_LEVEL_READ_COMMITTED';
export const ISOLATION_LEVELS = [
  [READ_UNCOMMITTED, 'read_uncommitted'],
  [READ_COMMITTED, 'read_committed'],
];

/** Bounds the search for a page of records among aborted ones. */
const MAX_STEPS = 20;
/** SearchRecords returns this much of a key. */
const PREVIEW_BYTES = 256;
const PARTITIONS_PER_REQUEST = 1_000;
const LEADER_WAIT_MS = 5_000;
const BACKOFF_MS = 200;
/** Positions in the header of a record batch. */
const BATCH = { attributes: 21, producerId: 43, producerEpoch: 51 };
const TRANSACTIONAL_FLAG = 0x10;

/** Converts a SearchMatch to a row of a record list. */
export function summarize({ partition, record, truncated, valueBytes }) {
  const key = fromBase64(record.key);
  const keyBytes = truncated && key.length === PREVIEW_BYTES ? Infinity : key.length;
  return {
    partition,
    offset: record.offset,
    timestampMs: record.timestampMs,
    key: record.hasKey ? decode(key, keyBytes) : null,
    value: record.nullValue ? null : decode(fromBase64(record.value), valueBytes),
    hasHeaders: record.headers.length > 0,
  };
}

/** @param query as in ListOffsetsPartition */
async function listOffsets({ topic, topicId, isolationLevel }, numbers, query, signal) {
  const offsets = [];
  for (let i = 0; i < numbers.length; i += PARTITIONS_PER_REQUEST) {
    const partitions = numbers
      .slice(i, i + PARTITIONS_PER_REQUEST)
      .map((partition) => ({ target: { topic, partition }, topicId, ...query }));
    offsets.push(...(await read('FetchService/ListOffsets', { partitions, isolationLevel }, { signal })).offsets);
  }
  return offsets;
}

export const findOffset = async (source, query) =>
  unwrap((await listOffsets(source, [source.partition], query))[0]).offset;

/** Like `readNewest`, for a source without a partition. Marks the records behind an open transaction as unstable. */
export async function readNewestRecords({ topic, topicId, isolationLevel }, partitionCount, size, previous, signal) {
  const source = { topic, topicId, isolationLevel };
  const api = {
    listOffsets: (partitions, query) => listOffsets(source, partitions, query, signal),
    async search(ranges, maxMatches) {
      const response = await read('SearchService/SearchRecords', { ...source, ranges, maxMatches }, { signal });
      return { ...response, matches: response.matches.map(summarize) };
    },
  };
  const newest = await readNewest(api, partitionCount, size, previous);
  // A record that was stable stays so.
  const unsure = newest.records.filter(({ isUnstable = isolationLevel === READ_UNCOMMITTED }) => isUnstable);
  const partitions = [...new Set(unsure.map(({ partition }) => partition))];
  const stable = await listOffsets({ ...source, isolationLevel: READ_COMMITTED }, partitions, { latest: true }, signal);
  for (const record of unsure) {
    const { offset, error } = stable[partitions.indexOf(record.partition)];
    if (!error) record.isUnstable = record.offset >= offset;
  }
  return { ...newest, partitionCount, isolationLevel };
}

/** `endOffset` is the end at the source's isolation level. The order of the calls keeps the offsets ascending. */
export async function readBounds(source) {
  const logStartOffset = await findOffset(source, { earliest: true });
  const lastStableOffset = await findOffset({ ...source, isolationLevel: READ_COMMITTED }, { latest: true });
  const highWatermark = await findOffset({ ...source, isolationLevel: READ_UNCOMMITTED }, { latest: true });
  const endOffset = source.isolationLevel === READ_COMMITTED ? lastStableOffset : highWatermark;
  return { logStartOffset, lastStableOffset, highWatermark, endOffset };
}

/** Lists the first records of a range. Unlike a fetch, a search without a filter shortens large ones on the broker. */
export async function readRange({ partition, ...source }, startOffset, endOffset, limit) {
  const records = [];
  let nextOffset = startOffset;
  for (let steps = 0; steps < MAX_STEPS && records.length < limit && nextOffset < endOffset; steps++) {
    const { matches, remaining } = await read('SearchService/SearchRecords', {
      ...source,
      ranges: [{ partition, startOffset: nextOffset, endOffset }],
      maxMatches: limit - records.length,
    });
    records.push(...matches.map(summarize));
    nextOffset = remaining[0]?.startOffset ?? endOffset;
    // The readable records come first; the next page gets the error.
    if (remaining[0]?.error && records.length > 0) break;
    remaining.forEach(unwrap);
  }
  return { records, nextOffset };
}

/** Resolves to a whole Record, and its `producer` if that was idempotent. */
export async function readRecord({ topic, topicId, partition, offset }) {
  async function fetchOne(format) {
    const partitions = [{ target: { topic, partition }, topicId, offset, maxBytes: 1 }];
    for (let steps = 0; steps < MAX_STEPS; steps++) {
      const { data } = unwrap((await read('FetchService/Fetch', { partitions, maxBytes: 1, format })).partitions[0]);
      // A fetch makes no progress while the broker downloads a tiered record.
      if (data.nextOffset !== Number(offset) || offset >= data.highWatermark) return data;
      await sleep(BACKOFF_MS);
    }
    throw apiError({ reason: 'TIMEOUT', message: 'the record is still being read from the object store' });
  }
  const [decoded, encoded] = await Promise.all(['RECORD_FORMAT_RECORDS', 'RECORD_FORMAT_ENCODED'].map(fetchOne));
  const record = decoded.records?.records[0];
  if (record?.offset !== Number(offset)) {
    const cause =
      offset < decoded.highWatermark ? 'it was compacted away or not mirrored' : 'it has not been written yet';
    throw apiError({ reason: 'UNKNOWN_RECORD', message: `there is no record at offset ${offset}: ${cause}` });
  }
  return { ...record, producer: encoded.encodedBatches.map(producerOf)[0] };
}

function producerOf(batch) {
  const header = new DataView(fromBase64(batch.slice(0, 80)).buffer);
  const id = header.getBigInt64(BATCH.producerId);
  const isTransactional = Boolean(header.getInt16(BATCH.attributes) & TRANSACTIONAL_FLAG);
  return id < 0 ? null : { id, epoch: header.getInt16(BATCH.producerEpoch), isTransactional };
}

/**
 * Writes with acks=all, and resolves to `{ partition, offset }`. With partition -1, the broker chooses by the key.
 * An unknown outcome is never retried, so there is no duplicate.
 */
export async function writeRecord(topic, partition, record) {
  // A stale page must not recreate a deleted topic through automatic creation.
  await read('TopicService/GetTopic', { name: topic, allowStale: true });
  const writes = [{ target: { topic, partition }, records: { records: [record] } }];
  const deadline = performance.now() + LEADER_WAIT_MS;
  for (;;) {
    const [{ target, appended, error }] = (await change('ProduceService/Produce', { writes })).results;
    if (appended) return { partition: target.partition ?? 0, offset: appended.baseOffset };
    const awaitsLeader = error.definitelyNotWritten && ['NO_LEADER', 'NOT_LEADER'].includes(error.reason);
    if (!awaitsLeader || performance.now() > deadline) throw apiError(error);
    await sleep(BACKOFF_MS);
  }
}
