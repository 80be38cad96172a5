package dev.balsa.raft.message;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotChunk;
import java.util.List;

/** A message between two replicas of a group. */
public sealed interface RaftMessage {
    /** The sender's current term; a pre-vote request carries the term the sender is in, not the one it would start. */
    int term();

    /** Whether this message can be large. The others, the control messages, may overtake it. */
    default boolean isData() {
        return this instanceof AppendEntries || this instanceof InstallSnapshot;
    }

    /**
     * Asks whether the receiver would grant its vote in {@code proposedTerm}. Changes no state (Raft thesis, section
     * 9.6).
     */
    record PreVoteRequest(int term, int proposedTerm, long lastIndex, int lastTerm) implements RaftMessage {}

    record PreVoteResponse(int term, int proposedTerm, boolean granted) implements RaftMessage {}

    /** @param transfer the current leader asked for this election, so stickiness does not apply */
    record RequestVote(int term, long lastIndex, int lastTerm, boolean transfer) implements RaftMessage {}

    record VoteResponse(int term, boolean granted) implements RaftMessage {}

    /**
     * @param session changes whenever the leader restarts probing, to identify stale responses
     * @param commitIndex the leader's commit index; the receiver caps it at its match index
     */
    record AppendEntries(int term, long session, long prevIndex, int prevTerm, long commitIndex, List<Entry> entries)
            implements RaftMessage {
        public AppendEntries {
            entries = List.copyOf(entries);
        }
    }

    /**
     * The sender's log equals the leader's up to {@code durableIndex}, and that much is on its disk. Cumulative.
     *
     * @param hasReaders the sender serves reads, so the leader reports each commit to it at once
     */
    record AppendAccepted(int term, long session, long durableIndex, boolean hasReaders) implements RaftMessage {
        public AppendAccepted(int term, long session, long durableIndex) {
            this(term, session, durableIndex, false);
        }
    }

    /**
     * @param rejectedPrevIndex the {@code prevIndex} of the rejected request
     * @param conflictTerm the sender's term at that index, or 0 if its log is shorter
     * @param conflictIndex the first index of that term, or the index after the last one
     * @param lastIndex the sender's last index
     */
    record AppendRejected(
            int term, long session, long rejectedPrevIndex, int conflictTerm, long conflictIndex, long lastIndex)
            implements RaftMessage {}

    /**
     * @param round the heartbeat round number, echoed in the response
     * @param commitIndex capped at the receiver's match index, unless the receiver has readers or is silent
     */
    record Heartbeat(int term, long round, long commitIndex) implements RaftMessage {}

    /**
     * @param durableIndex the highest durable index that matches this leader's log
     * @param disk the sender's disk state
     * @param hasReaders as in {@link AppendAccepted}
     */
    record HeartbeatResponse(int term, long round, long durableIndex, DiskState disk, boolean hasReaders)
            implements RaftMessage {
        public HeartbeatResponse(int term, long round, long durableIndex, DiskState disk) {
            this(term, round, durableIndex, disk, false);
        }

        public HeartbeatResponse(int term, long round, long durableIndex) {
            this(term, round, durableIndex, DiskState.HEALTHY);
        }
    }

    /** Instructs an up-to-date voter to campaign immediately, without a pre-vote (Raft thesis, section 3.10). */
    record TimeoutNow(int term, CampaignReason reason) implements RaftMessage {
        public TimeoutNow(int term) {
            this(term, CampaignReason.UNKNOWN);
        }
    }

    /**
     * A snapshot chunk for a peer whose log ends before the leader's starts (Raft paper, section 7). Each chunk of a
     * session is sent after the previous one is acknowledged.
     */
    record InstallSnapshot(int term, long session, SnapshotChunk chunk) implements RaftMessage {}

    /**
     * The sender has staged this replication session's snapshot up to {@code position}, which decreases if it lost the
     * staged data.
     */
    record SnapshotProgress(int term, long session, long position) implements RaftMessage {}

    /** Registers a non-member with the leader as an observer. Repeated until a leader replicates to it. */
    record ObserverHello(int term, long lastIndex, int lastTerm) implements RaftMessage {}

    /**
     * A non-leader's response to {@link ObserverHello}, needed because all voters the observer knows may have been
     * replaced. Does not imply that the leader is alive.
     */
    record LeaderHint(int term, ReplicaId leader) implements RaftMessage {}

    /** The messages of liveness sessions, and those with which a group's replicas join and leave them. */
    sealed interface Liveness extends RaftMessage {
        /** 0 for the messages of a session, which belong to no term. */
        @Override
        default int term() {
            return 0;
        }
    }

    /**
     * A heartbeat that also asks the follower to accept the pings of the leader's event loop in place of further ones.
     *
     * @param endpoint identifies the leader's event loop and process
     */
    record JoinSession(Heartbeat heartbeat, long endpoint) implements Liveness {
        @Override
        public int term() {
            return heartbeat.term();
        }
    }

    /** The sender has joined this liveness session, which is never 0. */
    record JoinSessionResponse(HeartbeatResponse response, long session) implements Liveness {
        @Override
        public int term() {
            return response.term();
        }
    }

    /**
     * From a follower, tells the leader to stop counting on its liveness session and to invite it again. From a leader,
     * releases the follower from its session.
     *
     * @param round a release covers the invitations up to this heartbeat round; 0 from a follower
     * @param id repeated until a {@link WakeAck} returns it, unless it is {@link #NO_ACK}
     */
    record Wake(int term, long round, long id) implements Liveness {
        public static final long NO_ACK = 0;

        /** The sender no longer leads in this term. */
        public static final long ALL_ROUNDS = Long.MAX_VALUE;
    }

    record WakeAck(long id) implements Liveness {}

    /**
     * @param tick the sender's time, echoed in the response
     * @param isProbe only asks for a response, and does not count as a heartbeat
     * @param commits at most one for each group of the session; none in a probe
     */
    record Ping(long session, long tick, boolean isProbe, List<CommitNotice> commits) implements Liveness {
        public Ping {
            commits = List.copyOf(commits);
        }
    }

    /**
     * A group's commit index, carried by a ping. It has no response of its own.
     *
     * @param commitIndex the receiver caps it at the index up to which it knows that its log matches
     * @param matchIndex what the receiver has acknowledged. If it knows of less, it has restarted since
     * @param hasWaitingClients the group should be among the first to hold an election if the leader fails
     */
    record CommitNotice(RaftGroupId group, int term, long commitIndex, long matchIndex, boolean hasWaitingClients) {}

    record Pong(long session, long tick, SessionState state) implements Liveness {}

    enum SessionState {
        /** The sender has no such session, as after a restart. */
        UNKNOWN,
        NOT_RENEWED,
        /** Every follower that the receiver counts on accepted the ping as a heartbeat. */
        RENEWED
    }
}
