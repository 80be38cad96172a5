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
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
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
final class RangeRepair {
    private static final Logger LOG = LoggerFactory.getLogger(RangeRepair.class);
    private static final long RETRY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long WARNING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final LogDirectories store;
    private final Function<RaftGroupId, List<Integer>> peers;
    private final RepairPeers entries;
    private final Executor worker;
    private final MonotonicClock clock;

    private final AtomicBoolean running = new AtomicBoolean();
    private final AtomicLong repaired = new AtomicLong();
    private volatile long nextNanos;
    /** Rate-limits warnings per log. Worker thread only. */
    private final Map<RaftGroupId, Long> lastWarningNanos = new HashMap<>();

    /** @param peers ids of the other brokers that may have a Raft group's log */
    RangeRepair(
            LogDirectories store,
            Function<RaftGroupId, List<Integer>> peers,
            RepairPeers entries,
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
    long repaired() {
        return repaired.get();
    }

    /** Starts a repair pass if one is needed and none is running. Call it periodically, from one thread. */
    void poll(List<CorruptRange> corruptRanges) {
        if (!corruptRanges.isEmpty() && clock.nanos() - nextNanos >= 0 && running.compareAndSet(false, true)) {
            CompletableFuture<?> pass = CompletableFuture.completedFuture(null);
            for (PartitionLog log : store.corruptLogs()) {
                pass = pass.thenComposeAsync(_ -> repair(log), worker);
            }
            var _ = pass.whenComplete((_, thrown) -> {
                nextNanos = clock.nanos() + RETRY_INTERVAL_NANOS;
                running.set(false);
                // The worker rejects tasks once the broker is shutting down.
                if (thrown != null && !(thrown.getCause() instanceof RejectedExecutionException)) {
                    LOG.error("A repair of corrupt entries failed and will be retried", thrown);
                }
            });
        }
    }

    /** Repairs the log's ranges until none is left, or no peer supplies the next one. */
    private CompletableFuture<Void> repair(PartitionLog log) {
        CorruptRange first = firstWithEntries(log.corruption());
        return first == null
                ? CompletableFuture.completedFuture(null)
                : repair(log, first, peers.apply(log.descriptor().group()), "");
    }

    /** Skips segment headers, which the log store repairs itself, and compacted files, which the cleaner replaces. */
    private static @Nullable CorruptRange firstWithEntries(List<CorruptRange> ranges) {
        return ranges.stream()
                .filter(range -> range.lastIndex() >= range.firstIndex())
                .findFirst()
                .orElse(null);
    }

    /** Asks the brokers in turn, and continues with the log's next range once one has supplied entries. */
    private CompletableFuture<Void> repair(PartitionLog log, CorruptRange range, List<Integer> brokers, String errors) {
        RaftGroupId group = log.descriptor().group();
        if (brokers.isEmpty()) {
            warnUnrepaired(group, range, errors);
            return CompletableFuture.completedFuture(null);
        }
        int broker = brokers.getFirst();
        return entries.readEntries(broker, group, range.firstIndex(), range.lastIndex())
                .thenAcceptAsync(read -> overwrite(log, range, read, broker), worker)
                .handle((_, thrown) -> Optional.ofNullable(thrown))
                .thenComposeAsync(
                        thrown -> thrown.isEmpty()
                                ? repair(log)
                                : repair(
                                        log,
                                        range,
                                        brokers.subList(1, brokers.size()),
                                        errors + "; broker " + broker + ": " + message(thrown.get())),
                        worker);
    }

    private static @Nullable String message(Throwable thrown) {
        return Objects.requireNonNullElse(thrown.getCause(), thrown).getMessage();
    }

    private void overwrite(PartitionLog log, CorruptRange range, List<Entry> read, int broker) {
        try {
            log.repair(read);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
        long lastIndex = read.getLast().index();
        LOG.info("{}: repaired entries {} to {} from broker {}", range.file(), range.firstIndex(), lastIndex, broker);
        if (lastIndex == range.lastIndex()) {
            repaired.incrementAndGet();
        }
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
