package dev.balsa.raft.core;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.liveness.Priority;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;

/**
 * The follower role: replicates from the leader and campaigns when the election timeout expires. Also used by learners,
 * observers and replicas without a configuration.
 */
final class FollowerRole implements RoleState {
    private final GroupState state;
    private final int timeoutTicks;
    private long deadlineTick;
    private long lastHelloTick = Long.MIN_VALUE / 2;
    private boolean mayFollowHint;

    /** The latest round that invited this replica. Valid while it is in a liveness session. */
    private long invitedRound;

    /** The latest round of any heartbeat. Valid while the replica is in a liveness session. */
    private long latestRound;

    private boolean isAwaitingPermit;

    /** Whether the awaited permit is requested only when a voter's broker returns. */
    private boolean isAwaitingMajority;

    /** Lowest by default, so that repeated campaigns cannot starve the first ones of other groups. */
    private Priority priority = Priority.RETRY;

    FollowerRole(GroupState state) {
        this.state = state;
        this.timeoutTicks = state.randomTicks(state.settings.electionTicksMin(), state.settings.electionTicksMax());
        this.deadlineTick = state.tick() + timeoutTicks;
    }

    /**
     * The initial role. The preferred leader times out early and the others late, so that it wins a new group's first
     * election.
     */
    static FollowerRole afterStart(GroupState state) {
        FollowerRole role = new FollowerRole(state);
        int first = state.settings.firstElectionTicks();
        role.priority = first > 0 && first < state.settings.electionTicksMin() ? Priority.DESIGNATED : Priority.NORMAL;
        if (first > 0) {
            role.deadlineTick = Math.max(state.tick() + first, state.priorLeaseEndTick());
        }
        return role;
    }

    /** The role after stepping down, with a longer timeout so that other replicas campaign first. */
    static FollowerRole afterStepDown(GroupState state, CampaignReason reason) {
        state.clearLeader();
        state.setCampaignReason(reason);
        FollowerRole role = new FollowerRole(state);
        role.deadlineTick += state.settings.electionTicksMax();
        return role;
    }

    /** The role of a replica that is queued for a permit to campaign. */
    static FollowerRole awaitingPermit(GroupState state) {
        FollowerRole role = new FollowerRole(state);
        role.isAwaitingPermit = true;
        return role;
    }

    /** The role of a replica that cannot reach a majority. It runs no timer and holds no permit. */
    static FollowerRole awaitingMajority(GroupState state) {
        state.liveness.awaitMajority(state.configuration().voters());
        FollowerRole role = awaitingPermit(state);
        role.isAwaitingMajority = true;
        return role;
    }

    @Override
    public Role role() {
        return Role.FOLLOWER;
    }

    @Override
    public RoleState tick(Effects out) {
        if (isAsleep()) {
            return this;
        }
        if (state.tick() >= deadlineTick) {
            isAwaitingPermit = !tryAcquirePermit();
            return isAwaitingPermit ? this : Campaign.beginIfAllowed(state, out);
        }
        maybeSendHello(out);
        return this;
    }

    private boolean isAsleep() {
        return isAwaitingPermit || state.liveness.isInSession();
    }

    /** New groups are not paced: their creation is, and a delay would let other replicas overtake the preferred one. */
    private boolean tryAcquirePermit() {
        return state.term() == 0 || !Campaign.needsPermit(state) || state.liveness.tryAcquirePermit(priority);
    }

    RoleState onPermit(Effects out) {
        if (isAwaitingMajority && Campaign.needsPermit(state)) {
            // The other voters notice the end of a network partition at the same time, and a leader may exist.
            resetDeadline();
            int maxWaitTicks = state.settings.reconnectTicksMax() - state.settings.reconnectTicksMin();
            deadlineTick = state.tick() + state.randomTicks(0, maxWaitTicks);
            return tick(out);
        }
        if (isAwaitingPermit) {
            return Campaign.beginIfAllowed(state, out);
        }
        if (state.liveness.isInSession() && state.liveness.isLapsed()) {
            onSessionLapsed(out);
            return tick(out);
        }
        state.liveness.releasePermit();
        return this;
    }

    /** All followers of the group notice the lapse together, so they are staggered as after a refused connection. */
    private void onSessionLapsed(Effects out) {
        out.mark("session-lapsed");
        int waitTicks = reconnectTicks();
        long earliestTick = state.liveness.isRefused()
                ? state.liveness.refusedTick() + waitTicks
                : state.tick() - state.ticksSinceLeaderContact() + state.settings.electionTicksMin();
        deadlineTick = Math.max(earliestTick, state.tick() + waitTicks - state.settings.reconnectTicksMin());
        state.withdrawFromSession();
        if (!Campaign.needsPermit(state)) {
            state.liveness.cancelPermit();
        }
    }

    /** Restarts the election timeout, which did not run while the replica was asleep. */
    void onTermAdopted(boolean wasInSession) {
        if (wasInSession) {
            resetDeadline();
        }
    }

    private void resetDeadline() {
        deadlineTick = state.tick() + timeoutTicks + state.liveness.graceTicks();
        isAwaitingPermit = false;
        isAwaitingMajority = false;
    }

    /** An observer needs every tick, to schedule its hello messages. */
    @Override
    public long dueTick() {
        if (isAsleep()) {
            return RaftCore.NEVER;
        }
        return state.configuration().isMember(state.self) ? deadlineTick : state.tick() + 1;
    }

    @Override
    public RoleState onMessage(ReplicaId from, long logId, RaftMessage message, Effects out) {
        switch (message) {
            case RaftMessage.TimeoutNow timeoutNow -> {
                return onTimeoutNow(from, timeoutNow.reason(), out);
            }
            case RaftMessage.AppendEntries append -> {
                if (acceptLeader(from, out)) {
                    onAppendEntries(from, append, out);
                }
            }
            case RaftMessage.LeaderHint hint -> onLeaderHint(hint, out);
            case RaftMessage.InstallSnapshot install -> {
                if (acceptLeader(from, out)) {
                    InstallSnapshotHandler.handle(state, from, install, out);
                }
            }
            case RaftMessage.Heartbeat heartbeat -> {
                if (acceptLeader(from, out)) {
                    out.send(from, onHeartbeat(heartbeat, out));
                }
            }
            case RaftMessage.JoinSession join -> {
                if (acceptLeader(from, out)) {
                    onJoinSession(from, join, out);
                }
            }
            // Late responses to requests this replica sent in another role in this term.
            case RaftMessage.PreVoteResponse _,
                    RaftMessage.VoteResponse _,
                    RaftMessage.AppendAccepted _,
                    RaftMessage.AppendRejected _,
                    RaftMessage.HeartbeatResponse _,
                    RaftMessage.SnapshotProgress _,
                    RaftMessage.PreVoteRequest _,
                    RaftMessage.RequestVote _,
                    RaftMessage.Liveness _,
                    RaftMessage.ObserverHello _ -> {}
        }
        return this;
    }

    /** Campaigns without a pre-vote, since the leader itself requested the election. */
    private RoleState onTimeoutNow(ReplicaId from, CampaignReason reason, Effects out) {
        if (!acceptLeader(from, out)) {
            return this;
        }
        if (state.disk().shouldNotLead() || !Campaign.mayLead(state, out)) {
            out.mark("transfer-declined");
            return this;
        }
        state.onLeaseRevoked();
        RoleState candidate = CandidateRole.begin(state, true, out);
        state.setCampaignReason(reason);
        return candidate;
    }

    /**
     * Records leader contact, which resets the election timeout and cancels an early election. Returns false for a
     * second leader.
     */
    private boolean acceptLeader(ReplicaId from, Effects out) {
        ReplicaId leader = state.leader();
        if (leader != null && !leader.equals(from)) {
            out.mark("second-leader-of-term-dropped");
            return false;
        }
        if (state.isLeaderSuspected()) {
            out.mark("suspicion-lifted");
        }

        state.onLeaderContact(from);
        resetDeadline();
        state.liveness.releasePermit();
        return true;
    }

    private void onAppendEntries(ReplicaId leader, RaftMessage.AppendEntries append, Effects out) {
        state.onLeaderCommit(append.commitIndex());
        AppendEntriesHandler.handle(state, leader, append, out);
        if (append.entries().isEmpty()) {
            return;
        }
        if (append.entries().getLast().kind().priority() != EntryKind.Priority.CONTROL) {
            state.liveness.onWrite();
        }
        if (state.liveness.isInSession() && state.disk().capacity() == DiskState.Capacity.CONGESTED) {
            // No heartbeat is due whose response would tell the leader to pause.
            out.send(leader, response(latestRound));
        }
    }

    private RaftMessage.HeartbeatResponse onHeartbeat(RaftMessage.Heartbeat heartbeat, Effects out) {
        latestRound = state.liveness.isInSession() ? Math.max(latestRound, heartbeat.round()) : heartbeat.round();
        advanceCommit(heartbeat.commitIndex(), out);
        return response(heartbeat.round());
    }

    private void advanceCommit(long leaderCommitIndex, Effects out) {
        state.onLeaderCommit(leaderCommitIndex);
        state.advanceCommit(Math.min(leaderCommitIndex, state.acks.matchedIndex()), out);
    }

    /** Need not wait for the disk, since it reports only entries that are already durable. */
    private RaftMessage.HeartbeatResponse response(long round) {
        return new RaftMessage.HeartbeatResponse(
                state.term(), round, state.acks.durableMatchIndex(state), state.disk(), state.hasReaders());
    }

    private void onJoinSession(ReplicaId leader, RaftMessage.JoinSession join, Effects out) {
        RaftMessage.HeartbeatResponse response = onHeartbeat(join.heartbeat(), out);
        invitedRound = state.liveness.isInSession() ? Math.max(invitedRound, response.round()) : response.round();
        priority = successorRank() == 0 ? Priority.DESIGNATED : Priority.NORMAL;
        state.liveness.join(leader, join.endpoint(), state.term(), priority == Priority.DESIGNATED);
        out.send(leader, new RaftMessage.JoinSessionResponse(response, state.liveness.sessionId()));
    }

    void onCommitNotice(RaftMessage.CommitNotice notice, Effects out) {
        advanceCommit(notice.commitIndex(), out);
        if (state.acks.matchedIndex() < notice.matchIndex()) {
            // The leader has counted an acknowledgement from before a restart, and must probe this replica again.
            state.liveness.wakeLeader();
        }
    }

    /** Acts on the pre-vote of another replica, which this one has rejected. */
    RoleState onPreVoteRejected(ReplicaId candidate, RaftMessage.PreVoteRequest request, Effects out) {
        ReplicaId leader = state.leader();
        if (leader != null && takesOver(leader, candidate, request) && Campaign.mayLead(state, out)) {
            // The candidate's permit paces this campaign too.
            out.mark("campaign-taken-over");
            return Campaign.beginIfAllowed(state, out);
        }
        if (leader == null || !state.liveness.isInSession()) {
            return this;
        }
        if (state.isStickyAgainst(candidate)) {
            // One of the two has missed something. A replica that no longer leads responds with Wake.
            out.send(leader, new RaftMessage.JoinSessionResponse(response(invitedRound), state.liveness.sessionId()));
        } else if (state.liveness.isLapsed()) {
            // This replica has the longer log, so it takes over the candidate's turn.
            state.liveness.requestImmediatePermit();
        }
        return this;
    }

    /**
     * Whether this replica campaigns at once in place of a voter that it has rejected only for its shorter log. A
     * follower whose appends were deferred often has one. Of more than three voters, several may reject it and would
     * split the vote, so only the one that the leader sends its entries to first takes over.
     */
    private boolean takesOver(ReplicaId leader, ReplicaId candidate, RaftMessage.PreVoteRequest request) {
        List<ReplicaId> voters = state.configuration().voters();
        if (request.proposedTerm() != state.term() + 1
                || candidate.equals(leader)
                || state.isStickyAgainst(candidate)
                || !voters.contains(candidate)) {
            return false;
        }
        long ownDistance = leader.ringDistanceTo(state.self);
        return voters.size() <= 3
                || voters.stream()
                        .noneMatch(voter -> !voter.equals(leader) && leader.ringDistanceTo(voter) < ownDistance);
    }

    /** Asks for the commit of the entries that were acknowledged before the first reader came. */
    void onFirstReader(Effects out) {
        ReplicaId leader = state.leader();
        if (leader != null && state.commitIndex() < state.acks.durableMatchIndex(state)) {
            state.acks.respond(state, leader, out);
        }
    }

    /** A delayed release must not undo a later invitation, on which the leader counts. */
    void onReleased(ReplicaId from, long round, Effects out) {
        if (state.liveness.isInSession() && from.equals(state.leader()) && round >= invitedRound) {
            out.mark("follower-released");
            state.leaveSession();
            resetDeadline();
        }
    }

    @Override
    public RoleState onPersisted(Effects out) {
        ReplicaId leader = state.leader();
        if (leader != null) {
            state.acks.flush(state, leader, out);
        }
        return this;
    }

    /**
     * Resets the election timeout. Only a granted vote does so, or a candidate that cannot win could keep others from
     * campaigning.
     */
    void onVoteGranted() {
        resetDeadline();
    }

    /** Schedules an early election because the leader is probably down. Any message from the leader cancels it. */
    void onLeaderConnectionRefused(Effects out) {
        if (state.isLeaderSuspected() || state.liveness.isInSession()) {
            return;
        }
        out.mark("leader-suspected");
        int waitTicks = reconnectTicks();
        state.suspectLeader();
        deadlineTick = Math.min(deadlineTick, state.tick() + waitTicks);
    }

    /**
     * Returns the delay before an early election. All followers lose the connection simultaneously, so they are
     * staggered to avoid split votes: in voter order starting after the leader, which differs between groups.
     */
    private int reconnectTicks() {
        int min = state.settings.reconnectTicksMin();
        int max = state.settings.reconnectTicksMax();
        int slot = successorRank();
        int slots = state.configuration().voters().size() - 1;
        int slotTicks = slots < 1 ? 0 : (max - min + 1) / slots;
        if (slot < 0 || slotTicks == 0) {
            return state.randomTicks(min, max);
        }
        return min + slot * slotTicks;
    }

    /** The number of voters between the leader and this replica, or -1 if one of them is not a voter. */
    private int successorRank() {
        List<ReplicaId> voters = state.configuration().voters();
        int leaderAt = voters.indexOf(state.leader());
        int selfAt = voters.indexOf(state.self);
        return leaderAt < 0 || selfAt < 0 ? -1 : Math.floorMod(selfAt - leaderAt - 1, voters.size());
    }

    /**
     * A new leader does not know the observers, so an observer sends hellos to all voters until a leader replicates to
     * it.
     */
    private void maybeSendHello(Effects out) {
        Configuration configuration = state.configuration();
        if (configuration.isMember(state.self)) {
            return;
        }
        int intervalTicks = Math.max(1, state.settings.electionTicksMin() / 4);
        boolean hasLiveLeader = state.leader() != null
                && !state.isLeaderSuspected()
                && state.ticksSinceLeaderContact() < 2L * intervalTicks;
        if (hasLiveLeader || state.tick() - lastHelloTick < intervalTicks) {
            return;
        }
        lastHelloTick = state.tick();
        mayFollowHint = true;
        List<ReplicaId> voters = configuration.voters();
        for (int i = 0; i < voters.size(); i++) {
            out.send(voters.get(i), hello());
        }
    }

    private RaftMessage hello() {
        return new RaftMessage.ObserverHello(state.term(), state.log.lastIndex(), state.log.lastTerm());
    }

    /** Follows one hint per round of hellos, since several voters return the same hint. */
    private void onLeaderHint(RaftMessage.LeaderHint hint, Effects out) {
        if (mayFollowHint
                && !hint.leader().equals(state.self)
                && !state.configuration().isVoter(hint.leader())) {
            mayFollowHint = false;
            out.mark("hint-followed");
            out.send(hint.leader(), hello());
        }
    }
}
