// Drives a search, which is a series of SearchRecords calls. Brokers keep no state between them.

const RETRY_MS = 500;
/** Outlasts an election. */
const MAX_STEPS_WITHOUT_PROGRESS = 30;

/** `ranges` remain to be scanned; before the first step there are none, which means the whole topic. */
export const newSearch = (request) => ({ request, ranges: [], matches: [], scannedOffsets: 0, scannedBytes: 0 });

/** The share of the offsets that has been scanned. A range whose end is not known yet counts like an average one. */
export function progress({ ranges, scannedOffsets }, partitions) {
  const bounded = ranges.filter(({ endOffset }) => endOffset !== undefined);
  const remaining = bounded.reduce((sum, { startOffset, endOffset }) => sum + endOffset - startOffset, 0);
  return (
    (scannedOffsets / Math.max(1, scannedOffsets + remaining)) * (1 - (ranges.length - bounded.length) / partitions)
  );
}

/**
 * Advances the search until it is 'complete' or 'cancelled', or has reached the bound on further 'matches' or 'bytes',
 * and resolves to that word. Unless it is complete, another call continues it, also after a rejection.
 *
 * @param step sends a request and resolves to the response
 */
export async function advance(search, { maxMatches, maxBytes }, { step, sleep, signal, onProgress }) {
  const matchLimit = search.matches.length + maxMatches;
  const byteLimit = search.scannedBytes + maxBytes;
  let stepsWithoutProgress = 0;
  while (!signal.aborted) {
    const ranges = search.ranges.map(({ error, ...range }) => range);
    let response;
    try {
      response = await step({ ...search.request, ranges, maxMatches: matchLimit - search.matches.length });
    } catch (error) {
      if (!signal.aborted) throw error;
    }
    if (signal.aborted) break;
    search.ranges = response.remaining;
    search.matches.push(...response.matches);
    search.scannedOffsets += response.scannedOffsets;
    search.scannedBytes += response.scannedBytes;
    onProgress();
    if (search.ranges.length === 0) return 'complete';
    if (search.matches.length >= matchLimit) return 'matches';
    if (search.scannedBytes >= byteLimit) return 'bytes';

    const failed = response.scannedOffsets === 0 && search.ranges.find(({ error }) => error);
    stepsWithoutProgress = failed ? stepsWithoutProgress + 1 : 0;
    if (stepsWithoutProgress === MAX_STEPS_WITHOUT_PROGRESS) {
      throw new Error(`partition ${failed.partition} could not be searched: ${failed.error.message}`);
    }
    if (failed) await sleep(Math.max(RETRY_MS, failed.error.retryAfterMs));
  }
  return 'cancelled';
}
