package dev.balsa.broker.replication.retention;

import dev.balsa.log.PartitionLog;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.List;

/**
 * Retention for a state machine's log: applied entries are deleted, and lagging followers receive a snapshot. Lost
 * control entries are proposed again by a later check. Event loop only.
 */
public final class StateLogRetention implements ControlLog {
    private final RaftGroup group;
    private final LogRetention retention;
    private final SegmentPin pin;
    private long lastToken;

    /** The token of the proposal in flight, or 0. */
    private long pendingToken;

    private long appendedIndex;
    private long committedIndex;

    public StateLogRetention(RaftGroup group, DerivedState state, RetentionDependencies dependencies) {
        if (!(group.log() instanceof PartitionLog log)) {
            throw new IllegalArgumentException("the log of " + group.id() + " has no segments");
        }
        this.group = group;
        this.retention = new LogRetention(
                group, log, this, dependencies.withoutBarrier(), LogRetention.Compaction.NONE, RemoteLog.NONE);
        this.pin = new SegmentPin(group, log, state, dependencies.settings());
    }

    /** Retention uses negative tokens; the state machine must use positive ones. */
    public static boolean owns(long token) {
        return token < 0;
    }

    public void tick(long nowNanos) {
        retention.tick(nowNanos);
        pin.tick(nowNanos);
    }

    /** Whether the last tick found nothing to wait for but the next check. */
    public boolean isSettled() {
        return retention.isSettled() && pin.isSettled();
    }

    /** As {@link LogRetention#sleepNanos}. */
    public long sleepNanos(long nowNanos) {
        return retention.sleepNanos(nowNanos);
    }

    @Override
    public boolean isIdle() {
        return pendingToken == 0 && appendedIndex <= committedIndex;
    }

    @Override
    public void append(EntryKind kind, byte[] payload) {
        pendingToken = --lastToken;
        group.propose(pendingToken, List.of(new ControlProposal(kind, payload)));
    }

    public void onProposed(long token, long index) {
        appendedIndex = index;
        clearPending(token);
    }

    public void onRejected(long token) {
        clearPending(token);
    }

    private void clearPending(long token) {
        if (token == pendingToken) {
            pendingToken = 0;
        }
    }

    public void onCommitted(Entry entry) {
        committedIndex = entry.index();
    }

    /** Stops waiting for uncommitted entries when leadership is lost. */
    public void onRoleChange(RaftStatus status) {
        if (status.role() != Role.LEADER) {
            pendingToken = 0;
            appendedIndex = 0;
        }
    }
}
