package dev.balsa.chaos.simulated;

import dev.balsa.chaos.plan.Feature;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.runtime.HostSettings;
import dev.balsa.simulation.engine.Randomness;
import java.util.List;
import java.util.Set;

/**
 * Limits of a broker that no option sets. With small ones, a few partitions and kilobytes behave as thousands of
 * partitions and gigabytes do in a real cluster.
 *
 * @param maxPermits of the pacer of each event loop
 * @param maxAppendBytes of one AppendEntries request, and so of one step of a copy
 * @param cacheBytes of the stored entries of an event loop. A copy from the cache is never throttled.
 */
record SimulatedLimits(int maxPermits, int maxAppendBytes, long cacheBytes, int journalFileBytes) {
    /** The defaults, except for journal files so small that a run recycles them. */
    static final SimulatedLimits DEFAULT = new SimulatedLimits(
            HostSettings.DEFAULT.maxPermits(),
            RaftSettings.DEFAULT.maxAppendBytes(),
            HostSettings.DEFAULT.cacheBytes(),
            /* journalFileBytes= */ 2 << 20);

    private static final int FAST_JOURNAL_FILE_BYTES = 128 << 10;

    static SimulatedLimits draw(Randomness random, Mix mix, Set<Feature> features) {
        int journalFileBytes = mix == Mix.FAST ? FAST_JOURNAL_FILE_BYTES : DEFAULT.journalFileBytes;
        // A flood is real volume, and its costs are those of real batches.
        if (!features.contains(Feature.SMALL_LIMITS) || features.contains(Feature.OVERLOAD)) {
            return new SimulatedLimits(
                    DEFAULT.maxPermits, DEFAULT.maxAppendBytes, DEFAULT.cacheBytes, journalFileBytes);
        }
        return new SimulatedLimits(
                random.pick(List.of(1, 1, 2, 4, 16)),
                random.pick(List.of(300, 300, 1_000, 4_000, 64_000)),
                random.pick(List.of(0, 0, 0, 4_000, 1 << 20)),
                journalFileBytes);
    }

    HostSettings applyTo(HostSettings settings) {
        return settings.withMaxPermits(maxPermits).withCacheBytes(Math.min(cacheBytes, settings.cacheBytes()));
    }
}
