package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.liveness.Priority;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The PreVote phase: checks that an election can be won before disrupting the group with a new term (Raft thesis,
 * section 9.6). Neither side changes its term or persists anything.
 */
final class PreCandidateRole implements RoleState {
    private final GroupState state;
    private final VoteTally votes;
    private final RaftMessage.PreVoteRequest request;
    private final long deadlineTick;
    private long nextRetryTick;
    private int backoffTicks;

    /** A rival whose pre-vote does not count in this round. */
    private @Nullable ReplicaId yieldsTo;

    private PreCandidateRole(GroupState state) {
        this.state = state;
        this.votes = new VoteTally(state.configuration());
        this.request = new RaftMessage.PreVoteRequest(
                state.term(), state.term() + 1, state.log.lastIndex(), state.log.lastTerm());
        this.deadlineTick = state.tick() + Campaign.timeoutTicks(state);
        this.backoffTicks = state.settings.heartbeatTicks();
    }

    /** Starts a pre-vote round. A single voter proceeds directly to the election. */
    static RoleState begin(GroupState state, Effects out) {
        PreCandidateRole role = new PreCandidateRole(state);
        role.votes.record(state.self, state.logId, true);
        if (role.votes.isWon()) {
            return CandidateRole.begin(state, out);
        }
        role.sendPreVotes(out);
        return role;
    }

    /**
     * Sends the idempotent request to voters that have not responded. Retries are needed because requests are lost
     * while connections are being established, as at cluster startup. Exponential backoff protects voters that are
     * overloaded by thousands of groups.
     */
    private void sendPreVotes(Effects out) {
        nextRetryTick = state.tick() + backoffTicks;
        backoffTicks *= 2;
        List<ReplicaId> voters = state.configuration().voters();
        for (int i = 0; i < voters.size(); i++) {
            ReplicaId voter = voters.get(i);
            if (!voter.equals(state.self) && votes.isPending(voter)) {
                out.send(voter, request);
            }
        }
    }

    @Override
    public Role role() {
        return Role.PRE_CANDIDATE;
    }

    @Override
    public RoleState tick(Effects out) {
        if (state.tick() >= deadlineTick) {
            state.liveness.releasePermit();
            return !Campaign.needsPermit(state) || state.liveness.tryAcquirePermit(Priority.RETRY)
                    ? Campaign.beginIfAllowed(state, out)
                    : FollowerRole.awaitingPermit(state);
        }
        if (state.tick() >= nextRetryTick) {
            sendPreVotes(out);
        }
        return this;
    }

    @Override
    public long dueTick() {
        return Math.min(deadlineTick, nextRetryTick);
    }

    @Override
    public RoleState onMessage(ReplicaId from, long logId, RaftMessage message, Effects out) {
        return switch (message) {
            case RaftMessage.PreVoteResponse response ->
                onPreVoteResponse(from, logId, response.proposedTerm(), response.granted(), out);
            case RaftMessage.AppendEntries append -> new FollowerRole(state).onMessage(from, logId, append, out);
            case RaftMessage.Heartbeat heartbeat -> new FollowerRole(state).onMessage(from, logId, heartbeat, out);
            case RaftMessage.JoinSession join -> new FollowerRole(state).onMessage(from, logId, join, out);
            case RaftMessage.InstallSnapshot install -> new FollowerRole(state).onMessage(from, logId, install, out);
            case RaftMessage.TimeoutNow timeoutNow -> new FollowerRole(state).onMessage(from, logId, timeoutNow, out);
            // Late responses to an earlier election, or to requests this replica sent as leader of this term.
            case RaftMessage.VoteResponse _,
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

    /**
     * Breaks the tie between the two survivors of a group of three. If they campaign at the same time, as they do under
     * load, each grants the other's pre-vote and the election splits. The later voter therefore yields: its grant alone
     * lets the rival proceed.
     */
    void onPreVoteGranted(ReplicaId rival, int proposedTerm) {
        List<ReplicaId> voters = state.configuration().voters();
        int rivalAt = voters.indexOf(rival);
        if (proposedTerm == request.proposedTerm()
                && voters.size() <= 3
                && rivalAt >= 0
                && rivalAt < voters.indexOf(state.self)) {
            yieldsTo = rival;
        }
    }

    /**
     * Breaks the tie with a rival whose removal is not committed. That rival receives no pre-vote request, so it cannot
     * yield. With the same log it has the same voters, and this replica needs fewer of their votes.
     */
    boolean precedes(ReplicaId rival, RaftMessage.PreVoteRequest other) {
        List<ReplicaId> voters = state.configuration().voters();
        return other.equals(request) && voters.size() <= 3 && state.isVoter() && !voters.contains(rival);
    }

    /** Also counts pre-votes from voters in a lower term, which may be needed for a majority. */
    RoleState onPreVoteResponse(ReplicaId from, long logId, int proposedTerm, boolean granted, Effects out) {
        if (proposedTerm != state.term() + 1) {
            out.mark("pre-vote-response-of-another-round");
            return this;
        }
        if (granted && from.equals(yieldsTo)) {
            out.mark("pre-vote-yielded");
            return this;
        }
        votes.record(from, logId, granted);
        if (votes.isWon()) {
            return CandidateRole.begin(state, out);
        }
        if (votes.isLost()) {
            out.mark("pre-vote-lost");
            state.liveness.releasePermit();
            return new FollowerRole(state);
        }
        return this;
    }

    @Override
    public RoleState onPersisted(Effects out) {
        return this;
    }
}
