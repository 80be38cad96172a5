package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;

/**
 * The follower role: replicates from the leader and campaigns when the election timeout expires. Also used by learners,
 * observers and uninitialized replicas.
 */
final class FollowerRole implements RoleState {
    private final GroupState state;
    private final int timeoutTicks;
    private long deadlineTick;
    private long lastHelloTick = Long.MIN_VALUE / 2;
    private boolean mayFollowHint;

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
        if (first > 0) {
            role.deadlineTick = Math.max(state.tick() + first, state.priorLeaseEndTick());
        }
        return role;
    }

    /** The role after stepping down, with a longer timeout so that other replicas campaign first. */
    static FollowerRole afterStepDown(GroupState state) {
        state.clearLeader();
        FollowerRole role = new FollowerRole(state);
        role.deadlineTick += state.settings.electionTicksMax();
        return role;
    }

    @Override
    public Role role() {
        return Role.FOLLOWER;
    }

    @Override
    public RoleState tick(Effects out) {
        if (state.tick() >= deadlineTick) {
            return Campaign.beginIfAllowed(state, out);
        }
        maybeSendHello(out);
        return this;
    }

    /** An observer needs every tick, to schedule its hello messages. */
    @Override
    public long dueTick() {
        return state.configuration().isMember(state.self) ? deadlineTick : state.tick() + 1;
    }

    @Override
    public RoleState onMessage(ReplicaId from, RaftMessage message, Effects out) {
        switch (message) {
            case RaftMessage.TimeoutNow _ -> {
                return onTimeoutNow(from, out);
            }
            case RaftMessage.AppendEntries append -> {
                if (acceptLeader(from, out)) {
                    AppendEntriesHandler.handle(state, from, append, out);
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
                    onHeartbeat(from, heartbeat, out);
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
                    RaftMessage.ObserverHello _ -> {}
        }
        return this;
    }

    /** Campaigns without a pre-vote, since the leader itself requested the election. */
    private RoleState onTimeoutNow(ReplicaId from, Effects out) {
        if (!acceptLeader(from, out)) {
            return this;
        }
        if (state.disk().shouldNotLead() || !Campaign.mayLead(state, out)) {
            out.mark("transfer-declined");
            return this;
        }
        return CandidateRole.begin(state, true, out);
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
        if (state.isUninitialized() && state.votedFor() == null) {
            // The replica may have voted in this term before it was removed and its log deleted. Persist a vote for the
            // leader so that it cannot vote again, even after a restart.
            state.vote(from, out);
        }
        state.onLeaderContact(from);
        deadlineTick = state.tick() + timeoutTicks;
        return true;
    }

    /** Responds without waiting for the disk: the response reports only entries that are already durable. */
    private void onHeartbeat(ReplicaId leader, RaftMessage.Heartbeat heartbeat, Effects out) {
        long matchedIndex = state.acks.matchedIndex();
        state.advanceCommit(Math.min(heartbeat.commitIndex(), matchedIndex), out);
        long durableMatchIndex = state.acks.durableMatchIndex(state);
        out.send(
                leader,
                new RaftMessage.HeartbeatResponse(state.term(), heartbeat.round(), durableMatchIndex, state.disk()));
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
        deadlineTick = state.tick() + timeoutTicks;
    }

    /** Schedules an early election because the leader is probably down. Any message from the leader cancels it. */
    void onLeaderConnectionRefused(Effects out) {
        if (state.isLeaderSuspected()) {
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
        List<ReplicaId> voters = state.configuration().voters();
        int leaderAt = voters.indexOf(state.leader());
        int selfAt = voters.indexOf(state.self);
        int slots = voters.size() - 1;
        int slotTicks = slots < 1 ? 0 : (max - min + 1) / slots;
        if (leaderAt < 0 || selfAt < 0 || slotTicks == 0) {
            return state.randomTicks(min, max);
        }
        int slot = Math.floorMod(selfAt - leaderAt - 1, voters.size());
        return min + slot * slotTicks;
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
