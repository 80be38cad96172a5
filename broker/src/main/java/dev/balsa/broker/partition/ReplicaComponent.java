package dev.balsa.broker.partition;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.fetch.RemoteRecords;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.produce.WriteCheck;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.runtime.NextTick;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Work that a {@link PartitionReplica} does besides produce and fetch. The replica calls every component for every
 * event, on its event loop. No method may block, and an exception halts the replica.
 *
 * <p>An event arrives as one of the specific callbacks, followed by {@link #onStateChanged}:
 *
 * <ul>
 *   <li>A change of role or term: {@link #onLeadershipLost} and {@link #onBecomeLeader} if they apply, and then {@link
 *       #onRoleChanged}.
 *   <li>A batch of committed entries: {@link #onCommitted} for each.
 *   <li>A snapshot or a forced recovery: {@link #onStateReplaced}.
 *   <li>A halt or a stop: {@link #onLeadershipLost}, even on a follower, and then {@link #onHalt}.
 * </ul>
 */
public interface ReplicaComponent extends WriteCheck {
    /** The committed state is not current until this leader has applied an entry of its own term. */
    default void onBecomeLeader() {}

    default void onLeadershipLost() {}

    /** The role, the term or the known leader has changed. */
    default void onRoleChanged() {}

    /** The state and the reads already reflect the entry. After a snapshot, the state may also reflect later ones. */
    default void onCommitted(Entry entry) {}

    /** Raft has rejected a proposal, which is this component's only if it has the component's {@link #token}. */
    default void onRejected(long token, RejectReason reason) {}

    default void onStateReplaced() {}

    /** Releases what the component holds of the broker's budgets. No tick follows. */
    default void onHalt() {}

    /** Ends every event, so that a component can react once to many entries. */
    default void onStateChanged() {}

    /**
     * Does periodic work, and tells when more is due if no event occurs; {@link NextTick#NEVER} lets the Raft group
     * sleep.
     */
    NextTick tick(long nowNanos);

    /**
     * Tells when the records since the last {@link #tick} make another one due, as described for {@link
     * dev.balsa.raft.runtime.GroupListener#nanosToTickAfterWrite}. Override it, or every write causes a tick of all
     * components.
     */
    default long nanosToTickAfterWrite(long nowNanos) {
        return 0;
    }

    @Override
    default @Nullable CompletableFuture<Failure> checkWrite(CheckedBatch batch) {
        return null;
    }

    /** Whether a request waits in this component, which makes the Raft group's elections more urgent. */
    default boolean hasWaitingClients() {
        return false;
    }

    /** Whether another replica should lead, because this one lacks data. Asked after each event and tick. */
    default boolean yieldsLeadership() {
        return false;
    }

    /** The source of records that precede the local log. Asked once; at most one component of a replica has one. */
    default Optional<RemoteRecords> remoteRecords() {
        return Optional.empty();
    }

    /** The token with which a component proposes entries of its own kind directly to Raft. */
    static long token(EntryKind kind) {
        return Long.MIN_VALUE + kind.code();
    }
}
