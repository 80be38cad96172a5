// Finds the newest records of a topic without reading all of its partitions.

/** Bounds of one refresh. A step takes about half a second, and a byte limit can only be checked after it. */
const MAX_STEPS = 20;
const MAX_SCANNED_BYTES = 256e6;
/** The most offsets of one partition that a step reads, and the most matches that a broker returns for it. */
const MAX_WIDTH = 1_000;
const MAX_MATCHES = 250;
const TOO_MUCH = 'the read limit was reached, because of large records or many offsets without a readable record';

const newestFirst = (a, b) => b.timestampMs - a.timestampMs || a.partition - b.partition || b.offset - a.offset;
const withoutRepeats = (records) => [...new Map(records.map((r) => [`${r.partition} ${r.offset}`, r])).values()];

/**
 * Resolves to `{ records, unread, ends }`: at most `size` records from the ends of the partitions, the newest first,
 * and the `{ partition, message }` of each partition whose records may be missing from them.
 *
 * @param api `listOffsets(partitions, query)` resolves to one ListedOffset per partition, and
 *     `search(ranges, maxMatches)` to a SearchRecordsResponse whose matches are rows of a record list
 * @param previous an earlier result, which is extended by the records that have arrived since
 */
export async function readNewest(api, partitionCount, size, previous = { records: [], ends: new Map() }) {
  const unread = new Map();
  const fail = ({ partition }, message) => unread.set(partition, { partition, message });
  const isReadable = ({ partition }) => !unread.has(partition);

  /** Returns the tails for which the query succeeded, each with the fields that `pick` takes from its result. */
  async function ask(tails, query, pick) {
    const results = await api.listOffsets(
      tails.map(({ partition }) => partition),
      query,
    );
    results.forEach(({ error }, i) => error && fail(tails[i], error.message));
    return tails.map((tail, i) => ({ ...tail, ...pick(results[i], tail) })).filter(isReadable);
  }

  // A tail is the end of a partition. It is read backward, from `end` down to `from`, but never below `floor`.
  const all = Array.from({ length: partitionCount }, (_, partition) => ({
    partition,
    floor: previous.ends.get(partition) ?? 0,
  }));
  const ended = await ask(all, { latest: true }, ({ offset }) => ({ end: offset, from: offset }));
  let tails = ended.filter(({ floor, end }) => floor < end);
  if (tails.length > size) {
    // Each of these has a record that is newer than all records of the others.
    tails = await ask(tails, { maxTimestamp: true }, ({ timestampMs = -1 }) => ({ timestampMs }));
    tails = tails.sort(newestFirst).slice(0, size);
  }
  tails = await ask(tails, { earliest: true }, ({ offset }, { floor }) => ({ floor: Math.max(floor, offset) }));
  for (const tail of tails) Object.assign(tail, { width: Math.ceil(size / tails.length), found: [], range: null });

  let records = previous.records;
  let scannedBytes = 0;
  for (let steps = 0; ; steps++) {
    // Once a record of a partition is too old for the list, the records before it are taken to be older still.
    const isWanted = ({ from, floor, found }) =>
      from > floor && found.length < size && (found.length === 0 || records.includes(found[0]));
    const open = tails.filter((tail) => isReadable(tail) && (tail.range || isWanted(tail)));
    if (open.length === 0) break;
    if (steps === MAX_STEPS || scannedBytes >= MAX_SCANNED_BYTES) {
      open.forEach((tail) => fail(tail, TOO_MUCH));
      break;
    }
    const response = await api.search(open.map(nextRange), MAX_MATCHES);
    scannedBytes += response.scannedBytes;
    for (const tail of open) {
      const isOwn = ({ partition }) => partition === tail.partition;
      tail.found = [...tail.found, ...response.matches.filter(isOwn)].sort((a, b) => a.offset - b.offset);
      tail.range = response.remaining.find(isOwn);
      if (tail.range?.error) fail(tail, tail.range.error.message);
    }
    records = withoutRepeats([...records, ...response.matches])
      .sort(newestFirst)
      .slice(0, size);
  }

  /** Continues the tail's range, or starts the one before it. Ranges grow, to cross compacted and aborted offsets. */
  function nextRange(tail) {
    if (tail.range) return tail.range;
    const endOffset = tail.from;
    tail.from = Math.max(tail.floor, endOffset - tail.width);
    tail.width = Math.min(tail.found.length > 0 ? size : MAX_WIDTH, 2 * tail.width);
    return { partition: tail.partition, startOffset: tail.from, endOffset };
  }

  const ends = new Map([...previous.ends, ...ended.filter(isReadable).map(({ partition, end }) => [partition, end])]);
  return { records, ends, unread: [...unread.values()].sort((a, b) => a.partition - b.partition) };
}
