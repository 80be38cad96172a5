package dev.balsa.log;

/**
 * Metrics of a store; counters start when it is opened.
 *
 * @param frames journal frames written, one fsync each
 * @param bodyBytes record bytes in those frames
 * @param writtenBytes journal bytes written, including block headers and padding
 * @param journalFill fraction of the fullest journal's capacity that holds live frames
 * @param journalFiles journal files, including spares
 * @param checkpoints checkpoints completed
 * @param journalWaits times that writes waited for a free file or for memory
 * @param queuedBytes bytes submitted but not yet durable
 * @param memoryBytes bytes of durable entries not yet in segments
 * @param scrubbedBytes segment bytes scrubbed
 * @param scrubPasses complete scrub passes
 * @param copiedBytes bytes that lagging replicas copied to segments, bypassing the journal
 * @param directIoBytes bytes written to segments with direct I/O
 */
public record StoreStats(
        long frames,
        long bodyBytes,
        long writtenBytes,
        double journalFill,
        int journalFiles,
        long checkpoints,
        long journalWaits,
        long queuedBytes,
        long memoryBytes,
        long scrubbedBytes,
        long scrubPasses,
        long copiedBytes,
        long directIoBytes) {
    /** Combines two journals of a directory, which share the queued bytes and the bytes in memory. */
    public StoreStats merge(StoreStats other) {
        return new StoreStats(
                frames + other.frames,
                bodyBytes + other.bodyBytes,
                writtenBytes + other.writtenBytes,
                Math.max(journalFill, other.journalFill),
                journalFiles + other.journalFiles,
                checkpoints + other.checkpoints,
                journalWaits + other.journalWaits,
                other.queuedBytes,
                other.memoryBytes,
                scrubbedBytes + other.scrubbedBytes,
                Math.min(scrubPasses, other.scrubPasses),
                copiedBytes + other.copiedBytes,
                directIoBytes + other.directIoBytes);
    }
}
