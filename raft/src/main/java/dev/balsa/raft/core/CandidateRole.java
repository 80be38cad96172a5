package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;

/** The candidate role: requests votes in a new term. */
final class CandidateRole implements RoleState {
    /** How often the timeout is extended while no voter has rejected the candidate. */
    private static final int MAX_EXTENSIONS = 2;

    private final GroupState state;
    private final RaftMessage.RequestVote request;
    private final VoteTally votes;
    private final long beginTick;
    private long deadlineTick;
    private int extensionsLeft;

    private CandidateRole(GroupState state, boolean transfer) {
        this.request = new RaftMessage.RequestVote(state.term(), state.log.lastIndex(), state.log.lastTerm(), transfer);
        this.extensionsLeft = state.liveness.usesSessions() ? MAX_EXTENSIONS : 0;
        this.state = state;
        this.votes = new VoteTally(state.configuration());
        this.beginTick = state.tick();
        this.deadlineTick = beginTick + Campaign.timeoutTicks(state);
    }

    /**
     * Increments the term and votes for itself. RequestVote is sent only once that write is durable. Otherwise it could
     * advertise entries that a crash then loses, and the responses would elect a shorter log in the same term.
     */
    static RoleState begin(GroupState state, Effects out) {
        return begin(state, false, out);
    }

    /** @param transfer whether the leader requested this election, in which case voters ignore leader stickiness */
    static RoleState begin(GroupState state, boolean transfer, Effects out) {
        state.adoptTerm(state.term() + 1, out);
        state.vote(state.self, out);
        CandidateRole role = new CandidateRole(state, transfer);
        List<ReplicaId> voters = state.configuration().voters();
        for (int i = 0; i < voters.size(); i++) {
            if (!voters.get(i).equals(state.self)) {
                out.sendOncePersisted(voters.get(i), role.request);
            }
        }
        return role;
    }

    @Override
    public Role role() {
        return Role.CANDIDATE;
    }

    @Override
    public RoleState tick(Effects out) {
        if (state.tick() < deadlineTick) {
            return this;
        }
        if (extensionsLeft == 0) {
            return Campaign.beginIfAllowed(state, out);
        }
        // The voters are slow, or a message was lost. A new term would discard the votes that are on their way.
        extensionsLeft--;
        deadlineTick = state.tick() + Campaign.timeoutTicks(state);
        for (ReplicaId voter : state.configuration().voters()) {
            if (state.isHardStateDurable() && !voter.equals(state.self) && votes.isPending(voter)) {
                out.send(voter, request);
            }
        }
        return this;
    }

    @Override
    public long dueTick() {
        return deadlineTick;
    }

    @Override
    public RoleState onMessage(ReplicaId from, long logId, RaftMessage message, Effects out) {
        return switch (message) {
            case RaftMessage.VoteResponse response -> {
                votes.record(from, logId, response.granted());
                extensionsLeft = response.granted() ? extensionsLeft : 0;
                yield evaluateVotes(out);
            }
            case RaftMessage.AppendEntries append -> new FollowerRole(state).onMessage(from, logId, append, out);
            case RaftMessage.Heartbeat heartbeat -> new FollowerRole(state).onMessage(from, logId, heartbeat, out);
            case RaftMessage.JoinSession join -> new FollowerRole(state).onMessage(from, logId, join, out);
            case RaftMessage.InstallSnapshot install -> new FollowerRole(state).onMessage(from, logId, install, out);
            case RaftMessage.TimeoutNow timeoutNow -> new FollowerRole(state).onMessage(from, logId, timeoutNow, out);
            // Late responses, such as those to the preceding pre-vote.
            case RaftMessage.PreVoteResponse _,
                    RaftMessage.AppendAccepted _,
                    RaftMessage.AppendRejected _,
                    RaftMessage.HeartbeatResponse _,
                    RaftMessage.SnapshotProgress _,
                    RaftMessage.PreVoteRequest _,
                    RaftMessage.RequestVote _,
                    RaftMessage.LeaderHint _,
                    RaftMessage.Liveness _,
                    RaftMessage.ObserverHello _ -> this;
        };
    }

    @Override
    public RoleState onPersisted(Effects out) {
        if (!state.isHardStateDurable()) {
            return this;
        }
        votes.record(state.self, state.logId, true);
        return evaluateVotes(out);
    }

    private RoleState evaluateVotes(Effects out) {
        // Even with a majority, wait until the term is durable. Otherwise this replica could lead the same term twice.
        if (votes.isWon() && state.isHardStateDurable()) {
            return LeaderRole.begin(state, beginTick, out);
        }
        if (votes.isLost()) {
            out.mark("election-lost");
            return new FollowerRole(state);
        }
        return this;
    }
}
