package dev.balsa.raft.core;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An event passed to {@link RaftCore#step}. */
public sealed interface Input {
    /** A request that only a leader can serve. Completed once by an {@link Effects.Result} with the same token. */
    sealed interface Request extends Input {
        long token();
    }

    /** One unit of logical time has passed. */
    record Tick() implements Input {}

    /** @param logId the {@linkplain Configuration id} of the sender's log */
    record Received(ReplicaId from, long logId, RaftMessage message) implements Input {
        /** Creates a message from one of the logs with which the group was created. */
        public Received(ReplicaId from, RaftMessage message) {
            this(from, Configuration.INITIAL_LOG_ID, message);
        }
    }

    /** Appends the proposals in order, all or none. */
    record Propose(long token, List<? extends Proposal> proposals) implements Request {}

    /** Everything up to and including this {@link Persist#seq} is durable. */
    record Persisted(long seq) implements Input {}

    /** A write failed. The core halts because it can no longer guarantee durability. */
    record PersistFailed(String cause) implements Input {}

    /** The disk state changed. The initial state is {@link DiskState#HEALTHY}. */
    record DiskChanged(DiskState disk) implements Input {}

    /**
     * Entries up to {@code index} are stored in segments and may be evicted from memory.
     *
     * @param cacheBytes this group's share of the cache for such entries
     */
    record Stored(long index, long cacheBytes) implements Input {}

    /** Completes an {@link Effects.Read}. Empty after a transient failure, which the core retries later. */
    record EntriesRead(ReplicaId forPeer, long session, long fromIndex, List<Entry> entries) implements Input {}

    /**
     * The first entry of each term in the segments, oldest first. Supplied after a repair, since the core does not know
     * the terms of entries that were unreadable at startup.
     */
    record TermsRead(List<EntryId> termStarts) implements Input {
        public TermsRead {
            termStarts = List.copyOf(termStarts);
        }
    }

    /** Storage has deleted the entries up to the snapshot index, all of which were in segments. */
    record LogStartAdvanced(SnapshotMetadata snapshot) implements Input {}

    /**
     * Completes an {@link Effects.ReadSnapshot}. The chunk is null after a transient failure, which the core retries
     * later.
     */
    record SnapshotRead(
            ReplicaId forPeer, long session, @Nullable SnapshotChunk chunk) implements Input {}

    /**
     * Completes an {@link Effects.StageSnapshot}: bytes up to {@code position} are staged. After the last chunk, the
     * whole snapshot is durable.
     */
    record SnapshotStaged(long stagingId, long position) implements Input {}

    /** The transport could not reach this peer. In-flight messages may be lost. */
    record PeerUnreachable(ReplicaId peer) implements Input {}

    /** The connection to the peer was refused or reset, so the peer is probably down rather than slow. */
    record ConnectionRefused(ReplicaId peer) implements Input {}

    /** The replica has been granted a permit to campaign or to act on a change of its liveness sessions. */
    record Permit() implements Input {}

    /** A ping of this follower's liveness session has carried the leader's commit index. */
    record LeaderCommit(RaftMessage.CommitNotice notice) implements Input {}

    /** This replica has begun or ceased to serve reads as a follower. Initially it serves none. */
    record ReadersChanged(boolean hasReaders) implements Input {}

    /** Steps down for a graceful shutdown, sending TimeoutNow to the most up-to-date voter. */
    record Resign() implements Input {}

    /**
     * Transfers leadership to {@code target}, or to the most up-to-date voter if null. Proposals are rejected
     * meanwhile, for at most one election timeout. Results in {@link Effects.Result.Transferred} or {@link
     * Effects.Result.TransferFailed}.
     */
    record Transfer(long token, @Nullable ReplicaId target, CampaignReason reason) implements Request {
        public Transfer(long token, @Nullable ReplicaId target) {
            this(token, target, CampaignReason.UNKNOWN);
        }
    }

    /**
     * Appends a configuration that differs from the current one in exactly one replica. Results in {@link
     * Effects.Result.ChangeAppended} or {@link Effects.Result.ChangeRejected}. The change succeeds when the entry
     * commits.
     */
    record ChangeMembership(long token, Configuration configuration) implements Request {}

    /**
     * Requests a linearizable read (Raft thesis, section 6.4). Results in {@link Effects.Result.ReadReady} or {@link
     * Effects.Result.ReadFailed}.
     */
    record ReadIndex(long token) implements Request {}

    /**
     * Makes this replica the only voter without the agreement of a majority, and elects it. This leaves Raft's
     * guarantees: committed entries that this replica lacks are lost, and the caller must keep the lost voters from
     * ever reaching the group again. Ignored if the replica knows a leader or has changed since the caller inspected
     * it.
     *
     * @param expectedLast the last entry at the time of the inspection
     * @param term of the appended entries; higher than any term that a former member may have reached
     * @param voters other voters of this replica's configuration that keep their votes; usually empty
     * @param learners the other surviving replicas
     * @param proposals appended before the new configuration, so every later leader has them; may be empty
     */
    record ForceQuorum(
            EntryId expectedLast,
            int term,
            List<ReplicaId> voters,
            List<ReplicaId> learners,
            List<? extends Proposal> proposals)
            implements Input {}

    /**
     * Like {@link ForceQuorum}, but replaces the log with a snapshot whose state the application has already stored.
     *
     * @param snapshot its index follows the log of every surviving replica, so that all of them install it. Its term is
     *     chosen as for {@link ForceQuorum}, and this replica is its only voter
     */
    record ForceRestart(EntryId expectedLast, SnapshotMetadata snapshot) implements Input {}

    /** The in-flight writes wait for large entries, so their age so far is no sign of a stalled disk. */
    record DiskBusy() implements Input {}
}
