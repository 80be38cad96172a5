package dev.balsa.broker.cluster.replica;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.PartitionLog;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Overwrites corrupt log ranges with entries from other replicas, one range at a time on a worker thread. A range that
 * no peer can supply stays unavailable and is retried indefinitely.
 */
public final class RangeRepair {
    private static final Logger LOG = LoggerFactory.getLogger(RangeRepair.class);
    private static final long RETRY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long WARNING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final LogDirectories store;
    private final Function<RaftGroupId, List<Integer>> peers;
    private final EntrySource entries;
    private final Executor worker;
    private final MonotonicClock clock;

    private final AtomicBoolean running = new AtomicBoolean();
    private final AtomicLong repaired = new AtomicLong();
    private volatile long nextNanos;
    /** Rate-limits warnings per log. Worker thread only. */
    private final Map<RaftGroupId, Long> lastWarningNanos = new HashMap<>();

    /** @param peers ids of the other brokers that may have a group's log */
    public RangeRepair(
            LogDirectories store,
            Function<RaftGroupId, List<Integer>> peers,
            EntrySource entries,
            Executor worker,
            MonotonicClock clock) {
        this.store = store;
        this.peers = peers;
        this.entries = entries;
        this.worker = worker;
        this.clock = clock;
        this.nextNanos = clock.nanos();
    }

    /** Returns the number of ranges repaired since startup. Thread-safe. */
    public long repaired() {
        return repaired.get();
    }

    /** Starts a repair pass if one is needed and none is running. Call it periodically, from one thread. */
    public void poll(List<CorruptRange> corruptRanges) {
        if (!corruptRanges.isEmpty() && clock.nanos() - nextNanos >= 0 && running.compareAndSet(false, true)) {
            worker.execute(() -> {
                try {
                    store.corruptLogs().forEach(this::repair);
                } finally {
                    nextNanos = clock.nanos() + RETRY_INTERVAL_NANOS;
                    running.set(false);
                }
            });
        }
    }

    private void repair(PartitionLog log) {
        List<CorruptRange> remaining = log.corruption();
        while (true) {
            CorruptRange first = firstWithEntries(remaining);
            if (first == null) {
                return;
            }
            List<CorruptRange> after = repairRange(log, first);
            if (after == null) {
                return;
            }
            remaining = after;
        }
    }

    /** Skips segment headers, which the log store repairs itself, and compacted files, which the cleaner replaces. */
    private static @Nullable CorruptRange firstWithEntries(List<CorruptRange> ranges) {
        return ranges.stream()
                .filter(range -> range.lastIndex() >= range.firstIndex())
                .findFirst()
                .orElse(null);
    }

    /** Returns the remaining corrupt ranges, or null if no peer supplied entries. */
    private @Nullable List<CorruptRange> repairRange(PartitionLog log, CorruptRange range) {
        RaftGroupId group = log.descriptor().group();
        StringBuilder errors = new StringBuilder();
        for (int broker : peers.apply(group)) {
            try {
                List<Entry> read = entries.read(broker, group, range.firstIndex(), range.lastIndex());
                List<CorruptRange> remaining = log.repair(read);
                long lastIndex = read.getLast().index();
                LOG.info(
                        "{}: repaired entries {} to {} from broker {}",
                        range.file(),
                        range.firstIndex(),
                        lastIndex,
                        broker);
                if (lastIndex == range.lastIndex()) {
                    repaired.incrementAndGet();
                }
                return remaining;
            } catch (IOException | IllegalArgumentException e) {
                errors.append("; broker ").append(broker).append(": ").append(e.getMessage());
            }
        }
        warnUnrepaired(group, range, errors.toString());
        return null;
    }

    private void warnUnrepaired(RaftGroupId group, CorruptRange range, String errors) {
        Long before = lastWarningNanos.get(group);
        long nowNanos = clock.nanos();
        if (before == null || nowNanos - before >= WARNING_INTERVAL_NANOS) {
            lastWarningNanos.put(group, nowNanos);
            LOG.warn(
                    "{}: no replica could supply entries {} to {}; they are unavailable here until a broker "
                            + "that has them is up{}",
                    range.file(),
                    range.firstIndex(),
                    range.lastIndex(),
                    errors);
        }
    }
}
