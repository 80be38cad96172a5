package dev.balsa.log;

/**
 * Metrics of a store; counters start when it is opened.
 *
 * @param frames journal frames written, one fsync each
 * @param bodyBytes record bytes in those frames
 * @param writtenBytes journal bytes written, including block headers and padding
 * @param journalFill fraction of the journal's capacity that holds live frames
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
        long directIoBytes) {}
