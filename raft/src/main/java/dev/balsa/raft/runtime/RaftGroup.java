package dev.balsa.raft.runtime;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Agreement;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.membership.Configuration;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The listener's handle to a hosted group. Event loop only, except for the methods that queue a task, {@link #id} and
 * {@link #log}.
 */
public interface RaftGroup {
    RaftGroupId id();

    GroupLog log();

    /**
     * Runs a task on the group's event loop, in submission order. Thread-safe. The queue is unbounded, so use {@link
     * #offer} for client requests.
     */
    void execute(Runnable task);

    /**
     * Like {@link #execute}, but rejects the task if the loop's queued tasks exceed their memory limit. Thread-safe.
     *
     * @param sizeBytes memory retained by the task until it runs
     * @return false if rejected; the caller should report that the broker is overloaded
     */
    boolean offer(int sizeBytes, Runnable task);

    /** As {@link #offer}, for a task that only proposes entries. See {@link GroupListener#nanosToTickAfterWrite}. */
    default boolean offerWrite(int sizeBytes, Runnable task) {
        return offer(sizeBytes, task);
    }

    /** As {@link #execute}, for a task like those of {@link #offerWrite}. */
    default void executeWrite(Runnable task) {
        execute(task);
    }

    /**
     * Appends all of the proposals or none. The listener gets the result later in the same iteration. They are rejected
     * if the entry factory throws.
     */
    void propose(long token, List<? extends Proposal> proposals);

    /**
     * Starts a linearizable read, which succeeds once a majority confirms that this replica was still leader after this
     * call. The callback always completes within an election timeout.
     */
    void readIndex(ReadCallback done);

    /**
     * Transfers leadership. Proposals are rejected with {@link dev.balsa.raft.core.RejectReason#TRANSFERRING} until the
     * target takes over or an election timeout passes.
     *
     * @param target a voter, or null for the most up-to-date one
     */
    void transfer(@Nullable ReplicaId target, CampaignReason reason, TransferCallback done);

    /**
     * Proposes a single-server change: adding or removing a learner, promoting a caught-up learner, or demoting or
     * removing a voter. It takes effect when appended.
     */
    void changeMembership(Configuration configuration, ChangeCallback done);

    /**
     * Asks whichever of these replicas leads to replicate to this one, so that it learns of membership changes that it
     * missed.
     */
    default void requestReplication(List<ReplicaId> replicas) {}

    /**
     * Records that a client waits for this group, so that it is among the first to hold an election after a failure. A
     * quiescent leader passes this on to its followers, without waking.
     */
    default void onClientWaiting() {}

    /**
     * Reserves one of the event loop's paced elections for a {@link #transfer} that can wait. The reservation ends when
     * the successor leads, or after half a second.
     *
     * @return false while transfers have used their share, and the loop is at its limit or groups wait for an
     *     election; ask again later
     */
    default boolean tryReserveElection() {
        return true;
    }

    /** The replication status of each peer. Empty unless this replica is the leader. */
    List<PeerStatus> peers();

    /**
     * The index after which retention should keep entries for members catching up from a snapshot, or {@link
     * Long#MAX_VALUE}. The caller may limit how much it keeps, at the cost of another snapshot transfer.
     */
    long pinnedIndex();

    RaftStatus status();

    /** See {@link dev.balsa.raft.core.RaftCore#compareCommitted}. */
    default Agreement compareCommitted(EntryId entry) {
        return Agreement.UNKNOWN;
    }

    /**
     * Silences this replica for good, unless it {@linkplain RaftStatus#isMember is a member}. The leader can then no
     * longer promote it, so its log may be deleted. Thread-safe.
     *
     * @return whether the replica is retired
     */
    default boolean tryRetire() {
        return !status().isMember();
    }

    /** The last entry that the listener has received, or that its snapshot covers. */
    default long appliedIndex() {
        return status().commitIndex();
    }

    /** Halts this replica, unless it has halted or stopped. */
    default void halt(String reason) {
        throw new UnsupportedOperationException("this group cannot halt");
    }

    /** Returns the cause if this replica has halted, otherwise null. */
    default @Nullable String haltReason() {
        return null;
    }

    /**
     * Whether this replica holds the read lease: it is leader, has committed in its term, and a majority acknowledged a
     * heartbeat sent less than an election timeout ago. Uses the clock rather than ticks, so that a paused process
     * serves no stale reads on resuming.
     */
    boolean mayServeReads(long nowNanos);

    /**
     * The expiry of the read lease on the host's clock, or empty without a lease. May be published to other threads,
     * which should test {@code nowNanos - until < 0}.
     */
    OptionalLong readsUntilNanos();

    /**
     * The highest index known to be committed, if this replica is fit to serve reads as a follower: it is a voter with
     * a healthy disk, installs no snapshot, and has heard from its leader within an election timeout.
     */
    default OptionalLong leaderCommitIndex(long nowNanos) {
        return OptionalLong.empty();
    }

    /** Sets whether this follower serves reads. While it does, its leader reports each commit at once. */
    default void setHasReaders(boolean hasReaders) {}

    /**
     * Entries from {@code fromIndex} on that are still in memory, up to and including {@code toIndex}; empty if the
     * first one is not.
     */
    List<Entry> inMemory(long fromIndex, long toIndex, int maxBytes);
}
