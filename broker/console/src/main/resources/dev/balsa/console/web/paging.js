/** Bounds the search for the records before a gap. */
const MAX_READS = 100;

/**
 * Prepends earlier records to a page that offsets without records have left short. Records can only be read
 * forward, so the range of each read adapts to their density.
 *
 * `read(fromOffset, untilOffset)` returns the first page of that range, or null to cancel, which is then the result.
 */
export async function fillBackward(page, size, read) {
  let width = size;
  // The start of the last range that had more than a page. From then on, the search bisects.
  let fullOffset = Infinity;
  for (let reads = 0; reads < MAX_READS; reads++) {
    if (page.records.length >= size || page.fromOffset <= page.logStartOffset) break;
    const earlier = await read(Math.max(0, page.fromOffset - width), page.fromOffset);
    if (!earlier) return null;
    if (earlier.nextOffset < page.fromOffset) {
      fullOffset = earlier.fromOffset;
    } else {
      const records = [...earlier.records, ...page.records].slice(-size);
      const fromOffset = records.length === size ? records[0].offset : earlier.fromOffset;
      page = { ...page, records, fromOffset, logStartOffset: earlier.logStartOffset };
    }
    width = fullOffset < page.fromOffset ? Math.max(size, Math.floor((page.fromOffset - fullOffset) / 2)) : 2 * width;
  }
  return page;
}
