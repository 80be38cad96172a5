package dev.balsa.broker.partition.fetch;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.common.Callbacks;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.ReadCallback;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Implements linearizable reads: once a barrier passes, the visible state includes every write acknowledged before it
 * was requested. Waits for Raft's ReadIndex and also for the leader's last appended entry, because {@code acks=1}
 * writes are acknowledged before they commit. Event loop only.
 */
final class ReadBarriers {
    private static final long RETRY_MS = 100;
    private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** By default, a leader that gets no response for this long has stepped down. */
    private static final long CONFIRMATION_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final class Barrier implements ReadCallback {
        private final long deadlineNanos;
        private final Runnable passed;
        private final Consumer<Failure> failed;
        private final long appendedIndex;
        private final long startNanos = clock.nanos();
        private long readIndex = Long.MAX_VALUE;
        private long awaitedIndex = Long.MAX_VALUE;

        Barrier(long deadlineNanos, long appendedIndex, Runnable passed, Consumer<Failure> failed) {
            this.deadlineNanos = deadlineNanos;
            this.appendedIndex = appendedIndex;
            this.passed = passed;
            this.failed = failed;
        }

        boolean isConfirmed() {
            return readIndex != Long.MAX_VALUE;
        }

        @Override
        public void onReady(long index) {
            readIndex = index;
            awaitedIndex = Math.max(index, appendedIndex);
            if (appliedIndex.getAsLong() >= awaitedIndex && waiting.remove(this)) {
                Callbacks.run(passed);
            }
        }

        @Override
        public void onFailed(RejectReason reason) {
            switch (reason) {
                // The role change that follows fails all barriers with a leader hint.
                case NOT_LEADER, TRANSFERRING, HALTED, DISK_FULL -> {}
                case OVERLOADED -> {
                    if (waiting.remove(this)) {
                        Callbacks.complete(failed, tooMany());
                    }
                }
            }
        }
    }

    private final RaftGroup group;
    private final MonotonicClock clock;
    private final LongSupplier appliedIndex;
    private final List<Barrier> waiting = new ArrayList<>();

    /** @param appliedIndex the last index visible to reads */
    ReadBarriers(RaftGroup group, MonotonicClock clock, LongSupplier appliedIndex) {
        this.clock = clock;
        this.group = group;
        this.appliedIndex = appliedIndex;
    }

    int size() {
        return waiting.size();
    }

    /** The caller has checked that this replica leads, and has applied an entry of its term. */
    void await(long deadlineNanos, Runnable passed, Consumer<Failure> failed) {
        begin(new Barrier(deadlineNanos, group.status().lastIndex(), passed, failed));
    }

    /** Like {@link #await}, but waits for no uncommitted entry. It takes the place of a lease for one read. */
    void confirmLeader(Runnable passed, Consumer<Failure> failed) {
        begin(new Barrier(clock.nanos() + CONFIRMATION_NANOS, /* appendedIndex= */ 0, passed, failed));
    }

    private void begin(Barrier barrier) {
        waiting.add(barrier);
        group.readIndex(barrier);
    }

    /** Completes the barriers that are satisfied or expired. */
    void check(long nowNanos) {
        if (waiting.isEmpty()) {
            return;
        }
        long applied = appliedIndex.getAsLong();
        List<Runnable> outcomes = new ArrayList<>();
        waiting.removeIf(barrier -> {
            if (applied >= barrier.awaitedIndex) {
                outcomes.add(() -> Callbacks.run(barrier.passed));
                return true;
            }
            if (nowNanos - barrier.deadlineNanos >= 0) {
                outcomes.add(() ->
                        Callbacks.complete(barrier.failed, barrier.isConfirmed() ? notCommitted() : quorumLost()));
                return true;
            }
            return false;
        });
        outcomes.forEach(Runnable::run);
    }

    /**
     * Stops waiting for entries that do not commit although a majority responds, as on full disks, unless they were
     * acknowledged.
     *
     * @param acknowledgedIndex the last entry that was acknowledged before its commit
     * @return whether a barrier still waits for such an entry
     */
    boolean skipStalled(long nowNanos, long acknowledgedIndex) {
        boolean isBlocked = false;
        for (Barrier barrier : waiting) {
            if (barrier.isConfirmed() && nowNanos - barrier.startNanos >= STALL_NANOS) {
                barrier.awaitedIndex = Math.clamp(acknowledgedIndex, barrier.readIndex, barrier.awaitedIndex);
                isBlocked |= barrier.awaitedIndex > Math.max(barrier.readIndex, appliedIndex.getAsLong());
            }
        }
        return isBlocked;
    }

    void failAll(Failure failure) {
        List<Barrier> all = List.copyOf(waiting);
        waiting.clear();
        all.forEach(barrier -> Callbacks.complete(barrier.failed, failure));
    }

    private static Failure quorumLost() {
        return Failure.of(
                        ErrorReason.QUORUM_LOST,
                        "no majority of the replicas confirmed this leader in time; check that a majority is up "
                                + "and try again")
                .withRetryAfterMs(RETRY_MS);
    }

    private static Failure notCommitted() {
        return Failure.of(
                        ErrorReason.QUORUM_LOST,
                        "a majority of the replicas responds, but has not stored the latest records; check their disks with `balsa cluster health`")
                .withRetryAfterMs(RETRY_MS);
    }

    private static Failure tooMany() {
        return Failure.of(ErrorReason.THROTTLED, "too many reads of this partition wait for a majority; try again")
                .withRetryAfterMs(RETRY_MS);
    }
}
