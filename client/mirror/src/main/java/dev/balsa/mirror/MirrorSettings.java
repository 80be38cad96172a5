package dev.balsa.mirror;

import dev.balsa.common.record.CompressionType;
import java.util.EnumSet;
import java.util.Set;

/**
 * The configuration of a mirror: its topics and groups, write options and timeouts.
 *
 * @param settings selects ACLs, quotas and group options, by the names under which the commands print them
 */
public record MirrorSettings(
        Selection topics,
        Selection groups,
        Selection settings,
        boolean copiesAcls,
        boolean copiesQuotas,
        Writes writes,
        Tuning tuning) {
    /** Excludes no setting by name. */
    public MirrorSettings(
            Selection topics,
            Selection groups,
            boolean copiesAcls,
            boolean copiesQuotas,
            Writes writes,
            Tuning tuning) {
        this(topics, groups, Selection.ALL, copiesAcls, copiesQuotas, writes, tuning);
    }

    /** Returns the kinds of items that are copied. */
    Set<Tally.Subject> subjects() {
        Set<Tally.Subject> subjects = EnumSet.allOf(Tally.Subject.class);
        subjects.removeIf(subject ->
                (subject == Tally.Subject.ACLS && !copiesAcls) || (subject == Tally.Subject.QUOTAS && !copiesQuotas));
        return subjects;
    }

    /**
     * @param bytesPerSecond limits the batches that are written, after compression; 0 for no limit
     * @param compression for topics whose {@code compression.type} is {@code producer}
     * @param replicationFactor of new topics; 0 for the cluster's default
     * @param acceptedGaps topics, or partitions as TOPIC-PARTITION, that continue when retention has overtaken them
     */
    public record Writes(
            long bytesPerSecond, CompressionType compression, int replicationFactor, Set<String> acceptedGaps) {
        public static final Writes DEFAULT = new Writes(0, CompressionType.ZSTD, 0, Set.of());
    }

    /**
     * @param intervalMs the pause between reports, and between lookups of offsets and topics
     * @param stallMs the time without progress after which a partition is waiting, and a call of the copy fails
     * @param batchBytes the largest batch of several records, before compression
     * @param bufferBytes bounds the batches of all partitions that are not acknowledged yet
     */
    public record Tuning(long intervalMs, long stallMs, int batchBytes, int bufferBytes) {
        public static final Tuning DEFAULT = new Tuning(2_000, 15_000, 256 << 10, 8 << 20);
    }
}
