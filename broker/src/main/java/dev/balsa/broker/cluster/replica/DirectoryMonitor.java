package dev.balsa.broker.cluster.replica;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.LogDirectory;
import dev.balsa.log.StoreHealth;
import dev.balsa.log.StoreStats;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs each health change of one data directory once. Call {@link #poll} from one thread; the getter is thread-safe.
 */
final class DirectoryMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryMonitor.class);
    private static final long CORRUPTION_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final LogDirectory store;
    private final MonotonicClock clock;

    private StoreHealth loggedHealth = StoreHealth.OPEN;
    private Set<CorruptRange> known = Set.of();
    private long nextCheckNanos;
    private long loggedScrubPasses;
    private volatile List<CorruptRange> corruptRanges = List.of();

    DirectoryMonitor(LogDirectory store, MonotonicClock clock) {
        this.store = store;
        this.clock = clock;
        this.nextCheckNanos = clock.nanos();
    }

    /** Returns the corrupt ranges as of the last poll. */
    List<CorruptRange> corruptRanges() {
        return corruptRanges;
    }

    /** Cheap enough to call on every tick. */
    void poll() {
        checkFreeSpace();
        long nowNanos = clock.nanos();
        if (nowNanos - nextCheckNanos >= 0) {
            nextCheckNanos = nowNanos + CORRUPTION_CHECK_NANOS;
            // In this order, the ranges include all findings of the pass.
            StoreStats stats = store.stats();
            checkCorruption(store.corruption());
            checkScrubProgress(stats);
        }
    }

    private void checkFreeSpace() {
        StoreHealth current = store.health();
        if (current == loggedHealth || current == StoreHealth.CONGESTED) {
            // Congestion is too short-lived to log, and throttled clients already see it.
            return;
        }
        StoreHealth before = loggedHealth;
        loggedHealth = current;
        switch (current) {
            case READ_ONLY ->
                LOG.warn(
                        "the disk of {} is full or nearly full: rejecting writes and transferring leadership to "
                                + "other brokers; free some space or reduce retention",
                        store.directory());
            case OPEN -> {
                if (before == StoreHealth.READ_ONLY) {
                    LOG.info("the disk of {} has free space again: accepting writes", store.directory());
                }
            }
            // The fatal error handler logs failures.
            case FAILED, CONGESTED -> {}
        }
    }

    private void checkScrubProgress(StoreStats stats) {
        if (stats.scrubPasses() > loggedScrubPasses) {
            loggedScrubPasses = stats.scrubPasses();
            LOG.info(
                    "Finished a scrub pass over {}: {} bytes verified since startup, {} corrupt ranges",
                    store.directory(),
                    stats.scrubbedBytes(),
                    corruptRanges.size());
        }
    }

    private void checkCorruption(Collection<CorruptRange> found) {
        Set<CorruptRange> current = new HashSet<>(found);
        for (CorruptRange range : current) {
            if (!known.contains(range) && range.lastIndex() < range.firstIndex()) {
                LOG.error("{} cannot be read: {}; it is unavailable until repaired", range.file(), range.cause());
            } else if (!known.contains(range)) {
                LOG.error(
                        "{} cannot be read from byte {} to {}, entries {} to {}: {}; the range is unavailable "
                                + "until repaired from another replica",
                        range.file(),
                        range.position(),
                        range.endPosition(),
                        range.firstIndex(),
                        range.lastIndex(),
                        range.cause());
            }
        }
        known = current;
        corruptRanges = List.copyOf(current);
    }
}
