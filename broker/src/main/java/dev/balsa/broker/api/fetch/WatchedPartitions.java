package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.fetch.CommitWaiter;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.OffsetBounds;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which partitions of a long poll or a fetch session need a read. A partition is pending until a read has found
 * it idle and its replica watches it for commits. A read that is lost or abandoned therefore hides no records.
 * Thread-safe; event loops take the lock only briefly.
 */
final class WatchedPartitions {
    /** After this time a partition is pending again, so that an abandoned session costs the replicas nothing. */
    private static final long WATCH_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** Stands for a change of unknown size. It exceeds every {@code min_bytes}. */
    private static final long UNKNOWN_BYTES = Integer.MAX_VALUE;

    /** @param committedBytes marks the moment of the snapshot for {@link #await} */
    record Pending(List<PartitionRead> reads, long committedBytes) {}

    private final class Slot implements CommitWaiter.Listener {
        private FetchApi.Partition request;
        private long version;
        private @Nullable CommitWaiter watch;
        private @Nullable PartitionReplica replica;
        private @Nullable OffsetBounds reported;

        Slot(FetchApi.Partition request) {
            this.request = request;
        }

        @Override
        public void onCommitted(long bytes) {
            onChange(this, bytes, false);
        }

        @Override
        public void onReady() {
            onChange(this, UNKNOWN_BYTES, true);
        }

        @Override
        public void onRejected(Failure failure) {
            onReady();
        }

        void unwatch() {
            if (watch != null) {
                watch.cancel();
            }
            watch = null;
            replica = null;
        }
    }

    private final Isolation isolation;
    private final boolean allowsFollower;
    private final Map<PartitionId, Slot> slots = new LinkedHashMap<>();
    private final SequencedSet<Slot> pending = new LinkedHashSet<>();
    private long lastVersion;
    /** May overflow; only differences count. */
    private long committedBytes;

    private int generation;
    private @Nullable CommitWaiter poll;
    private long wakeAtBytes;

    WatchedPartitions(Isolation isolation, boolean allowsFollower) {
        this.isolation = isolation;
        this.allowsFollower = allowsFollower;
    }

    /**
     * Applies the changes of a request, and ends the wait of the previous one.
     *
     * @return the generation, which keeps an earlier request from reading at offsets that it did not ask for
     */
    int update(List<FetchApi.Partition> changed, List<PartitionId> removed) {
        CommitWaiter superseded;
        int current;
        synchronized (this) {
            for (PartitionId id : removed) {
                Slot slot = slots.remove(id);
                if (slot != null) {
                    pending.remove(slot);
                    slot.unwatch();
                }
            }
            for (FetchApi.Partition partition : changed) {
                Slot slot = slots.computeIfAbsent(partition.id(), _ -> new Slot(partition));
                slot.request = partition;
                markPending(slot);
            }
            superseded = poll;
            poll = null;
            current = ++generation;
        }
        if (superseded != null) {
            superseded.wake();
        }
        return current;
    }

    void clear() {
        update(List.of(), ids());
    }

    synchronized List<PartitionId> ids() {
        return List.copyOf(slots.keySet());
    }

    synchronized int size() {
        return slots.size();
    }

    /** Returns null if a later request has taken over, or there are no partitions. */
    synchronized @Nullable Pending pending(int ofGeneration) {
        if (ofGeneration != generation || slots.isEmpty()) {
            return null;
        }
        List<PartitionRead> reads = new ArrayList<>(pending.size());
        pending.forEach(slot -> reads.add(new PartitionRead(slot.request, slot.version)));
        return new Pending(reads, committedBytes);
    }

    /** Watches a partition for commits beyond those that a successful read has seen. */
    void watch(PartitionRead read, long nowNanos) {
        CommitWaiter watch;
        synchronized (this) {
            Slot slot = slots.get(read.request.id());
            if (slot == null) {
                return;
            }
            if (slot.version == read.version && read.isIdle(isolation)) {
                pending.remove(slot);
            }
            if (slot.watch != null) {
                return;
            }
            watch = CommitWaiter.watch(nowNanos + WATCH_NANOS, slot);
            slot.watch = watch;
            slot.replica = read.replica;
        }
        Objects.requireNonNull(read.replica)
                .awaitCommit(watch, Objects.requireNonNull(read.found).endOffset(isolation), isolation, allowsFollower);
    }

    /** Wakes the waiter at its deadline, or once so many bytes have committed since the snapshot. */
    void await(int ofGeneration, Pending since, long missingBytes, CommitWaiter waiter) {
        PartitionReplica timer = null;
        synchronized (this) {
            if (ofGeneration == generation && committedBytes - since.committedBytes() < missingBytes) {
                poll = waiter;
                wakeAtBytes = since.committedBytes() + missingBytes;
                timer = slots.values().iterator().next().replica;
            }
        }
        if (timer == null) {
            waiter.wake();
        } else {
            // The ticks of any one replica enforce the deadline.
            timer.awaitCommit(waiter, Long.MAX_VALUE, Isolation.READ_UNCOMMITTED, allowsFollower);
        }
    }

    /**
     * Records a result for the client. A partition that has made progress is read last next time, so that none starves.
     *
     * @return whether the result tells the client anything new
     */
    synchronized boolean report(FetchApi.Partition partition, Result<FetchedRecords> result) {
        Slot slot = slots.get(partition.id());
        if (slot == null) {
            return true;
        }
        OffsetBounds before = slot.reported;
        slot.reported = null;
        if (!(result instanceof Result.Ok<FetchedRecords>(FetchedRecords records))) {
            return true;
        }
        slot.reported = new OffsetBounds(
                records.logStartOffset(), records.highWatermark(), records.lastStableOffset(), records.leaderEpoch());
        boolean hasAdvanced = records.nextOffset() > partition.offset();
        if (hasAdvanced && pending.contains(slot)) {
            pending.addLast(slot);
        }
        return hasAdvanced || records.endsLongPoll(partition.offset(), isolation) || !slot.reported.equals(before);
    }

    private void onChange(Slot slot, long bytes, boolean endsWatch) {
        CommitWaiter satisfied;
        synchronized (this) {
            if (slot.watch == null) {
                return;
            }
            if (endsWatch) {
                slot.unwatch();
            }
            markPending(slot);
            committedBytes += bytes;
            satisfied = committedBytes - wakeAtBytes >= 0 ? poll : null;
        }
        if (satisfied != null) {
            satisfied.wake();
        }
    }

    private void markPending(Slot slot) {
        slot.version = ++lastVersion;
        pending.add(slot);
    }
}
