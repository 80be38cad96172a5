package dev.balsa.log.scrub;

import dev.balsa.log.replica.ReplicaLog;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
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

    private static final long PASS_NANOS = TimeUnit.HOURS.toNanos(1);

    private final Supplier<Collection<ReplicaLog>> groups;
    private final Queue<ReplicaLog> suspects = new ConcurrentLinkedQueue<>();
    private final Deque<ReplicaLog> pass = new ArrayDeque<>();
    /** Groups in this pass that had a failed read. */
    private final Set<ReplicaLog> urgent = new HashSet<>();

    private final AtomicLong readBytes = new AtomicLong();
    private final AtomicLong passes = new AtomicLong();
    private long nextNanos;
    private boolean passStarted;

    public Scrubber(Supplier<Collection<ReplicaLog>> groups, long startedNanos) {
        this.groups = groups;
        this.nextNanos = startedNanos;
    }

    /** Thread-safe. */
    public void requestScrub(ReplicaLog group) {
        suspects.add(group);
    }

    /** Gives priority to logs that have lost a segment file, which the next pass would find up to an hour later. */
    public void findDeletedSegments() throws IOException {
        for (ReplicaLog group : groups.get()) {
            if (!group.isDropped()
                    && group.pendingReset() == null
                    && group.segments().hasUnreportedMissingFile()) {
                suspects.add(group);
            }
        }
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
                group.segments().restartScrub();
            }
            nextNanos = nowNanos;
        }
        long wait = nextNanos - nowNanos;
        if (wait > 0) {
            return wait;
        }
        if (pass.isEmpty() && !passStarted) {
            passStarted = true;
            pass.addAll(groups.get());
        }
        ReplicaLog group = pass.peekFirst();
        if (group == null) {
            passStarted = false;
            passes.incrementAndGet();
            nextNanos = nowNanos + PASS_NANOS;
            return PASS_NANOS;
        }
        long bytes = group.isDropped() || group.pendingReset() != null
                ? 0
                : group.segments().scrub(STEP_BYTES);
        readBytes.addAndGet(bytes);
        if (bytes == 0) {
            pass.removeFirst();
            group.onScrubbed();
            urgent.remove(group);
        }
        long bytesPerSecond = urgent.contains(group) ? URGENT_BYTES_PER_SECOND : BYTES_PER_SECOND;
        nextNanos = nowNanos + bytes * TimeUnit.SECONDS.toNanos(1) / bytesPerSecond;
        return Math.max(0, nextNanos - nowNanos);
    }
}
