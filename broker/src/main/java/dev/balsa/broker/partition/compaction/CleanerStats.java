package dev.balsa.broker.partition.compaction;

import java.util.List;

/**
 * The activity of a broker's cleaner since it started.
 *
 * @param copiedBytes received from peers
 * @param backlogOffsets offsets below the committed boundaries that are not clean yet, summed over all replicas
 * @param failures one message for each replica whose last attempt failed
 */
public record CleanerStats(
        long passes, long readBytes, long writtenBytes, long copiedBytes, long backlogOffsets, List<String> failures) {}
