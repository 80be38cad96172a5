package dev.balsa.raft.runtime;

import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one Raft group. All methods are called on the group's event loop and must not block. An
 * exception from a callback halts the replica.
 */
public interface GroupListener {
    /**
     * Called at startup and when the role, term or known leader changes. A deposed leader must complete its pending
     * requests with an unknown outcome.
     */
    void onRoleChanged(RaftStatus status);

    /**
     * The token's proposals were appended to the leader's log from {@code firstIndex}. They are not yet durable or
     * committed.
     */
    void onProposed(long token, long firstIndex, int term);

    /** The token's proposals were rejected. Nothing was written. */
    void onRejected(long token, RejectReason reason);

    /** The local log is durable up to this index, which decreases after a truncation. */
    void onDurable(long durableIndex);

    /**
     * Delivers committed, locally durable entries in order, exactly once per process. Delivery starts after the applied
     * index passed to {@link RaftHost#start}.
     */
    void onCommitted(List<Entry> entries);

    /**
     * Called after {@link GroupSnapshots#install}, possibly right after startup. The listener must discard state built
     * from earlier entries; {@link #onCommitted} continues after the snapshot. The default implementation halts the
     * replica.
     */
    default void onSnapshotInstalled(SnapshotMetadata snapshot) {
        throw new IllegalStateException("state machine does not support snapshots, but the log starts " + snapshot);
    }

    /** Snapshot support, or null if the group has no state beyond its log. Must always return the same object. */
    default @Nullable GroupSnapshots snapshots() {
        return null;
    }

    /** Called after each tick of the core, or as rarely as {@link #nextTick} allows. */
    void onTick(long nowNanos);

    /** Polled after {@link #onTick}. */
    default NextTick nextTick(long nowNanos) {
        return NextTick.NOW;
    }

    /**
     * Returns how soon a sleeping listener needs a tick because of its writes so far: 0 or less for the next tick, or
     * {@link Long#MAX_VALUE} for none. Any event wakes it, except for the proposal, replication, commit and storage of
     * data entries and the tasks of {@link RaftGroup#offerWrite}. After those it is asked this instead, so this must
     * be cheap.
     *
     * <p>The result replaces the previous one, but does not postpone the {@link #nextTick}. Count it from a fixed time,
     * or constant writes would postpone the tick forever.
     */
    default long nanosToTickAfterWrite(long nowNanos) {
        return 0;
    }

    /**
     * Whether a request is waiting here. Asked after each tick. Unlike {@link RaftGroup#onClientWaiting}, this keeps
     * the group ahead in paced elections however long it sleeps.
     */
    default boolean hasWaitingClients() {
        return false;
    }

    /** Whether liveness sessions replace the group's heartbeats. Asked once, at startup. */
    default boolean usesSessions() {
        return false;
    }

    /**
     * Whether a group that uses sessions waits for a permit to campaign. Only a few groups, on which others depend,
     * should return false. Asked once, at startup.
     */
    default boolean isPaced() {
        return true;
    }

    /** The replica has halted. If it is started again, it gets a new listener. */
    void onHalted(String reason);
}
