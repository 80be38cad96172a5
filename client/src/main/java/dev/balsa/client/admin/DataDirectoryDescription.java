package dev.balsa.client.admin;

/**
 * The status of a data directory, reported by its broker. Counters reset when the broker restarts.
 *
 * @param state OPEN, CONGESTED, READ_ONLY (full) or FAILED
 * @param replicas number of replicas stored in it
 * @param corruptRanges corrupt ranges awaiting repair
 * @param syncs number of journal fsyncs
 * @param syncMicros smoothed fsync latency
 * @param journalBytes bytes written to the journal, including padding
 * @param journalBodyBytes the part of those bytes taken by journal records
 * @param journalFill fraction of the journal's capacity in use, 0 to 1
 * @param checkpoints number of completed checkpoints
 * @param scrubbedBytes segment bytes verified by the scrubber
 * @param scrubPasses completed passes over all segments
 * @param tornWriteCut whether recovery truncated a torn write at startup
 */
public record DataDirectoryDescription(
        String path,
        String state,
        int replicas,
        int corruptRanges,
        long syncs,
        long syncMicros,
        long journalBytes,
        long journalBodyBytes,
        double journalFill,
        long checkpoints,
        long scrubbedBytes,
        long scrubPasses,
        boolean tornWriteCut) {}
