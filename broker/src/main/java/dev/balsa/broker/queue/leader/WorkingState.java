package dev.balsa.broker.queue.leader;

import dev.balsa.broker.queue.state.QueueChange;
import dev.balsa.broker.queue.state.QueueState;
import dev.balsa.broker.queue.state.RecordOutcome;
import dev.balsa.broker.queue.state.RecordRange;
import dev.balsa.broker.queue.state.RecordStatus;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The leader's copy of a queue: the committed state and the changes decided since, with indexes that keep the cost of a
 * round independent of the number of unfinished records.
 */
final class WorkingState {
    private static final Comparator<RecordRange> BY_OFFSET = Comparator.comparingLong(RecordRange::firstOffset);
    private static final Comparator<RecordRange> BY_DEADLINE =
            Comparator.comparingLong(RecordRange::deadlineNanos).thenComparing(BY_OFFSET);
    private static final int MAX_DEFERRED = 100;

    /**
     * An acknowledgement cannot be rejected for lack of memory. So each locked record reserves what it takes as a
     * range of its own with a short cause, in this copy and in the committed state.
     */
    static final int RESERVED_BYTES = 512;

    /** The leader's objects for a queue without records. */
    private static final int EMPTY_BYTES = 1_500;

    /** About what a change takes in an entry, without a cause. */
    private static final int CHANGE_BYTES = 16;

    private final NavigableSet<RecordRange> available = new TreeSet<>(BY_OFFSET);
    private final NavigableSet<RecordRange> timed = new TreeSet<>(BY_DEADLINE);
    private final NavigableSet<RecordRange> deadLettering = new TreeSet<>(BY_DEADLINE);
    private final QueueState state;
    private List<QueueChange> changes = new ArrayList<>();
    private QueuePolicy policy;
    private @Nullable KeyOrder keys;
    private final StateShares.Share share;
    private boolean mustCommit;
    private long changedBytes;

    /** The locked records that share a range with an earlier one. */
    private long reservedRecords;

    /** No lock that was granted without key order ends after this offset. */
    private long unorderedEndOffset;

    WorkingState(@Nullable QueueState committed, QueuePolicy policy, StateShares.Share share) {
        this.share = share;
        this.policy = policy;
        this.state = (committed == null ? new QueueState(0) : committed).copy(this::index);
        if (committed == null) {
            defer(new QueueChange.Reset(policy.startOffset()));
        }
        forgetKeys();
    }

    private void index(RecordRange range, boolean isAdded) {
        Set<RecordRange> index = switch (range.status()) {
            case AVAILABLE -> available;
            case ACQUIRED, DELAYED -> timed;
            case DEAD_LETTERING -> deadLettering;
        };
        if (isAdded) {
            index.add(range);
        } else {
            index.remove(range);
        }
        if (range.status() == RecordStatus.ACQUIRED) {
            reservedRecords += (isAdded ? 1 : -1) * (range.size() - 1);
        }
    }

    /** For reading only. */
    QueueState state() {
        return state;
    }

    QueuePolicy policy() {
        return policy;
    }

    void setPolicy(QueuePolicy next) {
        boolean affectsKeys = next.isKeyOrdered() != policy.isKeyOrdered() || next.isolation() != policy.isolation();
        policy = next;
        if (affectsKeys) {
            forgetKeys();
        }
    }

    /** Frees the keys, which are read again as they are needed. */
    void forgetKeys() {
        keys = policy.isKeyOrdered() ? new KeyOrder() : null;
        unorderedEndOffset = Long.MAX_VALUE;
    }

    /** Whether a record from this offset on was locked before key order was turned on, so that its key matters. */
    boolean hasUnorderedLockFrom(long offset) {
        if (unorderedEndOffset > offset) {
            unorderedEndOffset = timed.stream()
                    .filter(range -> range.phase() instanceof RecordRange.Lock lock && !lock.isKeyOrdered())
                    .mapToLong(RecordRange::endOffset)
                    .max()
                    .orElse(0);
        }
        return unorderedEndOffset > offset;
    }

    /** Null without key order. */
    @Nullable
    KeyOrder keys() {
        return keys;
    }

    @Nullable
    RecordRange firstAvailable() {
        return available.isEmpty() ? null : available.first();
    }

    /** The lock or delay that ends first. */
    @Nullable
    RecordRange firstTimed() {
        return timed.isEmpty() ? null : timed.first();
    }

    /** The dead letters that are due first. */
    @Nullable
    RecordRange firstDeadLettering() {
        return deadLettering.isEmpty() ? null : deadLettering.first();
    }

    void put(RecordRange range) {
        change(new QueueChange.Put(range));
    }

    void finish(RecordRange range, RecordOutcome outcome) {
        change(new QueueChange.Finish(range.firstOffset(), range.endOffset(), outcome));
    }

    /** Sets a deadline, which only this leader knows. */
    void schedule(RecordRange range, long deadlineNanos) {
        state.apply(new QueueChange.Put(range.until(deadlineNanos)));
    }

    void change(QueueChange change) {
        defer(change);
        mustCommit = true;
    }

    /** Makes a change that no client can observe, and which therefore needs no entry of its own. */
    void defer(QueueChange change) {
        state.apply(change);
        changes.add(change);
        changedBytes += CHANGE_BYTES;
        if (change instanceof QueueChange.Put(RecordRange range)
                && range.phase() instanceof RecordRange.DeadLettering(String cause)) {
            changedBytes += cause.getBytes(StandardCharsets.UTF_8).length;
        }
        if (keys != null) {
            switch (change) {
                case QueueChange.Put(RecordRange range) ->
                    keys.update(range.firstOffset(), range.endOffset(), range.status());
                case QueueChange.Finish finish -> keys.update(finish.firstOffset(), finish.endOffset(), null);
                case QueueChange.Reset _, QueueChange.Truncate _, QueueChange.Drop _ -> forgetKeys();
                case QueueChange.Remember _, QueueChange.Forget _ -> {}
            }
        }
    }

    /** Returns the changes to commit in this round. */
    List<QueueChange> takeChanges() {
        if (!mustCommit && changes.size() < MAX_DEFERRED) {
            return List.of();
        }
        List<QueueChange> taken = changes;
        changes = new ArrayList<>();
        mustCommit = false;
        return taken;
    }

    /** Estimates the encoded size of all changes so far. */
    long changedBytes() {
        return changedBytes;
    }

    /** Returns the queue's share of the memory, charged for the present state. */
    StateShares.Share chargedShare() {
        share.setHeldBytes(EMPTY_BYTES
                + state.heapBytes()
                + RESERVED_BYTES * reservedRecords
                + (keys == null ? 0 : keys.heapBytes()));
        return share;
    }
}
