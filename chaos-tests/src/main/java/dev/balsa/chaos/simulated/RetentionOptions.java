package dev.balsa.chaos.simulated;

import dev.balsa.chaos.plan.Feature;
import dev.balsa.simulation.engine.Randomness;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * One version of a topic's options. Every change sets all of them.
 *
 * @param version counts the topic's changes from 0
 * @param retentionMs -1 for no limit
 * @param retentionBytes -1 for no limit
 */
record RetentionOptions(
        int version, boolean deletes, boolean compacts, long retentionMs, long retentionBytes, long compactionLagMs) {
    private static final List<String> CODECS = List.of("producer", "gzip", "uncompressed", "lz4", "zstd", "snappy");
    private static final long HOUR_MS = 3_600_000;
    private static final long WEEK_MS = 7 * 24 * HOUR_MS;

    /** Carries the version into the brokers' metadata. It has no effect, since the workload writes no tombstones. */
    private static final String VERSION_OPTION = "delete.retention.ms";

    /**
     * Draws options that use only these features, and that mostly alternate between deleting records and keeping them.
     */
    static RetentionOptions draw(int version, Set<Feature> features, Randomness random) {
        boolean changes = features.contains(Feature.OPTION_CHANGES);
        boolean isStrict = random.chance(!changes ? 0.5 : version % 2 == 0 ? 0.8 : 0.1);
        boolean limitsTime = isStrict && features.contains(Feature.TIME_RETENTION) && random.chance(0.7);
        boolean limitsSize = isStrict && features.contains(Feature.SIZE_RETENTION) && random.chance(0.7);
        boolean compacts = changes && (random.chance(0.3) || (isStrict && !limitsTime && !limitsSize));
        return new RetentionOptions(
                version,
                !compacts || random.chance(0.5),
                compacts,
                limitsTime ? random.between(500, 6_000) : random.pick(List.of(-1L, 60_000L, HOUR_MS, WEEK_MS)),
                limitsSize ? random.between(0, 8 << 10) : -1,
                isStrict ? random.pick(List.of(0L, 0L, 4_000L)) : HOUR_MS);
    }

    RetentionOptions withoutCompaction() {
        return new RetentionOptions(version, true, false, retentionMs, retentionBytes, compactionLagMs);
    }

    static RetentionOptions expiringEverything(int version) {
        return new RetentionOptions(version, true, false, 500, -1, 0);
    }

    static int versionOf(Map<String, String> configs) {
        return Integer.parseInt(configs.getOrDefault(VERSION_OPTION, "0"));
    }

    Map<String, String> configs() {
        // Sorted, so that the request has the same bytes in every JVM.
        return new TreeMap<>(Map.of(
                "cleanup.policy",
                compacts ? (deletes ? "compact,delete" : "compact") : "delete",
                "retention.ms",
                Long.toString(retentionMs),
                "retention.bytes",
                Long.toString(retentionBytes),
                "min.compaction.lag.ms",
                Long.toString(compactionLagMs),
                "min.cleanable.dirty.ratio",
                "0.1",
                "compression.type",
                CODECS.get(Math.floorMod(version + retentionMs + retentionBytes, CODECS.size())),
                "segment.ms",
                "700",
                VERSION_OPTION,
                Integer.toString(version)));
    }
}
