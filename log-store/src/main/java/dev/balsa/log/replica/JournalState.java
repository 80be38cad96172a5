package dev.balsa.log.replica;

import dev.balsa.log.segment.LogPrefix;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.RecoveredLog;
import java.util.List;

/** The state of a {@link ReplicaLog} as recorded in the journal. Journal thread only. */
public final class JournalState {
    private final ReplicaLog log;
    private HardState hardState;
    private long lastDurableIndex;
    private long hintedIndex;
    private long lastPlanNumber;

    JournalState(ReplicaLog log, RecoveredLog recovered) {
        this.log = log;
        this.hardState = recovered.hardState();
        this.lastDurableIndex = recovered.lastIndex();
        this.hintedIndex = recovered.commitHint();
    }

    /** Whether the frame plan with this number holds a record of the group. */
    public boolean isInPlan(long planNumber) {
        return lastPlanNumber == planNumber;
    }

    public void onPlanned(long planNumber) {
        lastPlanNumber = planNumber;
    }

    /** Applies a durable reset record. No entry can be stored until the segments are reset too. */
    public void onResetDurable(LogPrefix snapshot, long lsn) {
        log.tail.clear();
        lastDurableIndex = snapshot.previous().index();
        hintedIndex = lastDurableIndex;
        log.pendingReset.set(snapshot); // First, so that a thread that sees the new count also sees the reset.
        log.resetCount.incrementAndGet();
        log.neededLsn = lsn;
        log.pendingTruncations.decrementAndGet();
        log.host.onCommitAdvanced(log);
    }

    /** Applies a durable write part to the hard state and the tail. */
    public void onWriteDurable(Persist write, boolean isFirstPart, List<Entry> entries, boolean areDirect, long lsn) {
        if (isFirstPart) {
            HardState state = write.hardState();
            if (state != null) {
                hardState = state;
            }
            if (write.truncateFrom() > 0) {
                log.tail.truncate(write.truncateFrom());
                lastDurableIndex = Math.min(lastDurableIndex, write.truncateFrom() - 1);
            }
        }
        if (!entries.isEmpty()) {
            log.tail.append(entries, lsn, areDirect);
            lastDurableIndex = entries.getLast().index();
        }
        if (isFirstPart && write.truncateFrom() > 0) {
            log.pendingTruncations.decrementAndGet();
        }
        if (log.committed > log.storedIndex) {
            log.host.onCommitAdvanced(log);
        }
    }

    /** Follows the last part of a write. */
    public void onWriteCompleted() {
        log.durableWrites.setRelease(log.durableWrites.getPlain() + 1);
    }

    public long lastDurableIndex() {
        return lastDurableIndex;
    }

    public HardState hardState() {
        return hardState;
    }

    public long hintedIndex() {
        return hintedIndex;
    }

    /** The highest commit index that may be journaled now; covers only locally durable entries. */
    public long hintableIndex() {
        long commitIndex = log.committed;
        if (log.pendingTruncations.get() > 0) {
            return hintedIndex;
        }
        return Math.max(hintedIndex, Math.min(commitIndex, lastDurableIndex));
    }

    public void onHintWritten(long index) {
        hintedIndex = index;
    }

    public boolean hasMoreToHint() {
        return log.committed > hintedIndex;
    }

    public void onStateDurable(long sinceLsn, CheckpointedLog state) {
        log.tail.moveTo(sinceLsn);
        log.neededLsn = sinceLsn;
        // Copied entries become durable with this record.
        lastDurableIndex = Math.max(lastDurableIndex, state.lastIndex());
        log.checkpointed = state;
    }

    public void setNeededLsn(long lsn) {
        log.neededLsn = lsn;
    }
}
