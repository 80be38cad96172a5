/** Bounds the search for the records before a gap. */
const MAX_READS = 100;

/**
 * Prepends earlier records to a page that compacted or aborted offsets have left short. Records can only be read
 * forward, so the range of each read adapts to their density.
 *
 * `read(fromOffset, untilOffset)` returns the first page of that range, or null to cancel, which is then the result.
 */
export async function fillBackward(page, size, read) {
  let width = size;
  for (let reads = 0; reads < MAX_READS; reads++) {
    if (page.records.length >= size || page.fromOffset <= page.logStartOffset) break;
    const earlier = await read(Math.max(0, page.fromOffset - width), page.fromOffset);
    if (!earlier) return null;
    if (earlier.nextOffset < page.fromOffset) {
      width = Math.max(size, Math.floor(width / 2));
    } else {
      const records = [...earlier.records, ...page.records].slice(-size);
      const fromOffset = records.length === size ? records[0].offset : earlier.fromOffset;
      page = { ...page, records, fromOffset, logStartOffset: earlier.logStartOffset };
      width *= 2;
    }
  }
  return page;
}
