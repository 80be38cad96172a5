package dev.balsa.log.scrub;

import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.schedule.BackgroundTask;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Verifies all segments at a throttled rate, to find corruption while other replicas can still repair it. The first
 * pass starts when the store opens, to catch offline corruption early. Background thread only, except for {@link
 * #requestScrub}.
 */
public final class Scrubber {
    private static final int STEP_BYTES = 256 << 10;
    private static final long BYTES_PER_SECOND = 5 << 20;
    /** Rate for logs with a failed read, where a reader is waiting for the repair. */
    private static final long URGENT_BYTES_PER_SECOND = 64 << 20;

    private static final int LOGS_PER_FILE_CHECK = 256;
    /** Opening a file counts as reading this much, which throttles a pass over many small logs. */
    private static final long MIN_STEP_BYTES = 8 << 10;

    private static final long PASS_NANOS = TimeUnit.HOURS.toNanos(1);

    private final Supplier<Collection<ReplicaLog>> groups;
    private final BackgroundScheduler scheduler;
    private final ScrubPace pace;
    private final Queue<ReplicaLog> suspects = new ConcurrentLinkedQueue<>();
    private final Deque<ReplicaLog> pass = new ArrayDeque<>();
    /** Groups in this pass that had a failed read. */
    private final Set<ReplicaLog> urgent = new HashSet<>();

    private final AtomicLong readBytes = new AtomicLong();
    private final AtomicLong passes = new AtomicLong();
    private final Map<RaftGroupId, ReplicaLog> corrupt = new ConcurrentSkipListMap<>();
    private Iterator<ReplicaLog> unchecked = Collections.emptyIterator();
    private long nextNanos;
    private boolean passStarted;

    public Scrubber(Supplier<Collection<ReplicaLog>> groups, BackgroundScheduler scheduler, ScrubPace pace) {
        this.pace = pace;
        this.groups = groups;
        this.scheduler = scheduler;
        this.nextNanos = scheduler.nanos();
    }

    /** Thread-safe. */
    public void requestScrub(ReplicaLog group) {
        suspects.add(group);
    }

    /**
     * Gives priority to logs that have lost a segment or a compacted file, which the next pass would find up to an hour
     * later. Each call checks a bounded number of logs, and the next continues after them.
     */
    public void findDeletedSegments() throws IOException {
        corrupt.values().removeIf(group -> !isCorrupt(group));
        if (!unchecked.hasNext()) {
            unchecked = groups.get().iterator();
        }
        for (int i = 0; i < LOGS_PER_FILE_CHECK && unchecked.hasNext(); i++) {
            ReplicaLog group = unchecked.next();
            trackCorruption(group);
            if (!group.isDropped()
                    && group.pendingReset() == null
                    && (group.compacted().findDeletedFiles() || group.segments().hasUnreportedMissingFile())) {
                suspects.add(group);
            }
        }
    }

    /** Adds the log to {@link #corruptLogs} if it has corrupt ranges.  */
    public void trackCorruption(ReplicaLog group) {
        if (isCorrupt(group)) {
            corrupt.put(group.descriptor().group(), group);
        }
    }

    /** The logs with unrepaired ranges, by group id. Thread-safe. */
    public List<ReplicaLog> corruptLogs() {
        return corrupt.values().stream().filter(Scrubber::isCorrupt).toList();
    }

    private static boolean isCorrupt(ReplicaLog group) {
        return !group.isDropped() && !group.corruption().isEmpty();
    }

    /** Bytes scrubbed since the store was opened. Thread-safe. */
    public long readBytes() {
        return readBytes.get();
    }

    /** Number of completed passes. Thread-safe. */
    public long passes() {
        return passes.get();
    }

    /** Scrubs one chunk if due; returns nanoseconds until the next. */
    public long step(long nowNanos) throws IOException {
        for (ReplicaLog group = suspects.poll(); group != null; group = suspects.poll()) {
            if (!urgent.add(group)) {
                continue;
            }
            pass.remove(group);
            pass.addFirst(group);
            if (!group.isDropped() && group.pendingReset() == null) {
                group.restartScrub();
            }
            nextNanos = nowNanos;
        }
        long wait = nextNanos - nowNanos;
        if (wait > 0) {
            return wait;
        }
        if (pass.isEmpty() && !passStarted) {
            passStarted = true;
            groups.get().stream().filter(one -> one.segments().hasSegments()).forEach(pass::add);
        }
        ReplicaLog group = pass.peekFirst();
        if (group == null) {
            passStarted = false;
            passes.incrementAndGet();
            nextNanos = nowNanos + PASS_NANOS;
            return PASS_NANOS;
        }
        boolean isUrgent = urgent.contains(group);
        long delayNanos = isUrgent ? 0 : scheduler.delayNanos(BackgroundTask.SCRUB);
        if (delayNanos > 0) {
            return delayNanos;
        }
        long startNanos = scheduler.nanos();
        long bytes = scrub(group);
        scheduler.onStep(BackgroundTask.SCRUB, startNanos, bytes, isUrgent);
        readBytes.addAndGet(bytes);
        if (bytes == 0) {
            pass.removeFirst();
            group.onScrubbed();
            urgent.remove(group);
        }
        long bytesPerSecond = urgent.contains(group) ? URGENT_BYTES_PER_SECOND : BYTES_PER_SECOND;
        long chargedBytes = bytes == 0 ? 0 : Math.max(MIN_STEP_BYTES, bytes);
        long costNanos = chargedBytes * TimeUnit.SECONDS.toNanos(1) / bytesPerSecond;
        nextNanos = isUrgent || bytes == 0 ? nowNanos + costNanos : pace.charge(nowNanos, costNanos);
        return Math.max(0, nextNanos - nowNanos);
    }

    private long scrub(ReplicaLog group) throws IOException {
        if (group.isDropped() || group.pendingReset() != null) {
            return 0;
        }
        try {
            return group.scrub(STEP_BYTES);
        } finally {
            trackCorruption(group);
        }
    }
}
