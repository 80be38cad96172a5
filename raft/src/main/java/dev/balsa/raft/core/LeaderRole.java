package dev.balsa.raft.core;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader role: appends proposals, replicates them and commits entries that are durable on a majority. Steps down if
 * it loses its quorum or makes no progress. It runs a timer only while work is outstanding or a follower is in no
 * liveness session.
 */
final class LeaderRole implements RoleState {
    private final GroupState state;
    private final LeaderLog log;
    private final PeerSet peers = new PeerSet();
    private final HeartbeatRounds rounds;
    private final CommitTracker tracker;
    private final Replicator replicator;
    private final LeadershipTransfer transfer;
    private final MembershipRules membership;
    private final LeaderLinks links;
    private final StallDetector stalls;
    private final ReadIndexQueue reads = new ReadIndexQueue();
    private final int leaderTerm;
    private final long campaignTick;
    private final long beginTick;
    private long nextHeartbeatTick;

    private boolean isTimerStopped;

    /** Whether the current permit is for inviting a follower whose broker has returned. */
    private boolean isRelinking;

    private LeaderRole(GroupState state, long campaignTick) {
        this.state = state;
        this.log = new LeaderLog(state);
        this.rounds = new HeartbeatRounds(state.settings);
        this.tracker = new CommitTracker(state, peers);
        this.replicator = new Replicator(state, rounds);
        this.transfer = new LeadershipTransfer(state, peers);
        this.membership = new MembershipRules(state, peers);
        this.links = new LeaderLinks(state, peers);
        this.stalls = new StallDetector(state, peers);
        this.leaderTerm = state.term();
        this.campaignTick = campaignTick;
        this.beginTick = state.tick();
    }

    /**
     * Becomes leader and appends a no-op, since entries of earlier terms commit only together with an entry of this
     * term.
     *
     * @param campaignTick the start of the election, the latest time at which the votes prove a quorum
     */
    static RoleState begin(GroupState state, long campaignTick, Effects out) {
        state.becomeLeader();
        state.liveness.onElected();
        LeaderRole role = new LeaderRole(state, campaignTick);
        role.peers.syncWithConfiguration(state, role.rounds.latest());
        role.log.appendNoop(out);
        role.beginPeriodicRound(out);
        return role;
    }

    @Override
    public Role role() {
        return Role.LEADER;
    }

    RoleState onRequest(Input.Request request, Effects out) {
        switch (request) {
            case Input.ChangeMembership change -> {
                return changeMembership(change, out);
            }
            case Input.Propose propose -> propose(propose, out);
            case Input.ReadIndex read -> readIndex(read, out);
            case Input.Transfer transferRequest -> transfer.begin(transferRequest, out);
        }
        return this;
    }

    // ---- proposals ----------------------------------------------------------------------------------------------

    private void propose(Input.Propose propose, Effects out) {
        List<? extends Proposal> proposals = propose.proposals();
        if (proposals.isEmpty()) {
            throw new IllegalArgumentException("proposals must not be empty");
        }
        // A leader that is about to step down might not be able to commit new entries.
        if (transfer.isInProgress() || !state.isVoter()) {
            reject(propose, RejectReason.TRANSFERRING, out);
            return;
        }
        RejectReason rejection = DiskAdmission.rejectReason(state, peers, proposals);
        if (rejection != null) {
            reject(propose, rejection, out);
            return;
        }
        if (!log.hasCapacityFor(proposals)) {
            reject(propose, RejectReason.OVERLOADED, out);
            return;
        }
        long firstIndex = log.append(proposals, out);
        if (proposals.getFirst().priority() != EntryKind.Priority.CONTROL) {
            state.liveness.onWrite();
        }
        out.addResult(new Effects.Result.Proposed(propose.token(), firstIndex, state.term()));
        replicateToAll(out);
    }

    private void reject(Input.Propose propose, RejectReason reason, Effects out) {
        out.addResult(new Effects.Result.Rejected(propose.token(), reason, state.self));
    }

    // ---- time ---------------------------------------------------------------------------------------------------

    @Override
    public RoleState tick(Effects out) {
        if (isQuiescent()) {
            stopTimer(out);
            return this;
        }
        startTimer();
        if (state.tick() >= stalls.diskDeadline()) {
            out.mark("stalled-disk-leader-resigns");
            return FollowerRole.afterStepDown(state, CampaignReason.DISK);
        }
        if (state.tick() >= checkQuorumDeadline()) {
            out.mark("leader-without-majority-resigns");
            return FollowerRole.afterStepDown(state, CampaignReason.QUORUM_LOST);
        }
        stalls.onTick(!reads.isEmpty());
        if (stalls.isGroupStuck()) {
            out.mark("stuck-leader-resigns");
            return FollowerRole.afterStepDown(state, CampaignReason.QUORUM_LOST);
        }
        expireObservers(out);
        transfer.tick(out);
        if (transfer.hasSentTimeoutNow() && !transfer.isInProgress()) {
            // TimeoutNow may still be in flight. Only a new term invalidates it and makes a read lease safe again.
            RoleState next = Campaign.beginIfAllowed(state, out);
            state.setCampaignReason(CampaignReason.FAILED_TRANSFER);
            return next;
        }
        if (state.tick() >= nextHeartbeatTick) {
            beginPeriodicRound(out);
        }
        return this;
    }

    /** Observer expiry and transfer timeouts are checked on every tick. */
    @Override
    public long dueTick() {
        if (isTimerStopped) {
            return RaftCore.NEVER;
        }
        return transfer.isInProgress() || !peers.observers().isEmpty()
                ? state.tick() + 1
                : Math.min(nextHeartbeatTick, Math.min(checkQuorumDeadline(), stalls.diskDeadline()));
    }

    /**
     * The tick at which the leader steps down without further contact from a majority (CheckQuorum). A single voter
     * never reaches it.
     */
    private long checkQuorumDeadline() {
        if (links.coverMajority()) {
            return RaftCore.NEVER;
        }
        return Math.max(tracker.contactTick(), beginTick) + state.electionTimeoutTicks();
    }

    /** Whether nothing is outstanding, and liveness sessions watch every member. */
    boolean isQuiescent() {
        long lastIndex = state.log.lastIndex();
        if (state.commitIndex() < lastIndex
                || state.durability.durableIndex() < lastIndex
                || !reads.isEmpty()
                || transfer.isInProgress()
                || transfer.hasSentTimeoutNow()
                || !peers.observers().isEmpty()) {
            return false;
        }
        List<PeerProgress> members = peers.members();
        for (int i = 0; i < members.size(); i++) {
            PeerProgress peer = members.get(i);
            if (peer.link() == null || !(peer.isAbsent() || peer.isSettled(lastIndex))) {
                return false;
            }
        }
        return links.coverMajority();
    }

    private void startTimer() {
        if (isTimerStopped) {
            isTimerStopped = false;
            // The input that has caused this tick came during the previous one.
            nextHeartbeatTick = state.tick() + state.settings.heartbeatTicks() - 1;
            stalls.onProgress();
        }
    }

    private void stopTimer(Effects out) {
        isTimerStopped = true;
        reviewMembers(out);
    }

    private void reviewMembers(Effects out) {
        membership.onRoundStart();
        List<PeerProgress> members = peers.members();
        for (int i = 0; i < members.size(); i++) {
            PeerProgress peer = members.get(i);
            if (peer.isAbsent() && peer.hasPipelinedAppends() && links.coverMajority()) {
                replicator.onPeerUnreachable(peer, out);
            } else if (membership.isCaughtUp(peer)) {
                peer.onCaughtUp();
            }
        }
    }

    /** Sends nothing to a member that is in a live session and keeps up. */
    private void beginPeriodicRound(Effects out) {
        startTimer();
        nextHeartbeatTick = state.tick() + state.settings.heartbeatTicks();
        reviewMembers(out);
        long round = rounds.beginPeriodic(state.tick());
        boolean needsQuorum = !reads.isEmpty() || !links.coverMajority() || stalls.isInDoubt();
        for (PeerProgress peer : peers.members()) {
            if (peer.isAbsent() && !needsQuorum) {
                continue;
            }
            if (peer.link() == null && state.liveness.usesSessions()) {
                links.invite(peer, heartbeat(peer, round), out);
            } else if (peer.countQuietRound(state.log.lastIndex()) || needsQuorum) {
                out.send(peer.id, heartbeat(peer, round));
            }
            replicator.onRoundStart(peer, out);
        }
        for (PeerProgress observer : peers.observers()) {
            out.send(observer.id, heartbeat(observer, round));
            replicator.onRoundStart(observer, out);
        }
        transfer.maybeSendTimeoutNow(out);
    }

    private RaftMessage.Heartbeat heartbeat(PeerProgress peer, long round) {
        // Cap at the match index: beyond it, the peer may have conflicting entries. The peer caps it too, and one
        // with readers needs the real index to notice that it lags. If its responses are lost, it cannot say so.
        boolean mayHaveReaders =
                peer.hasReaders() || state.tick() - peer.contactTick() >= state.settings.electionTicksMin();
        long commitIndex = mayHaveReaders ? state.commitIndex() : Math.min(state.commitIndex(), peer.matchIndex());
        return new RaftMessage.Heartbeat(state.term(), round, commitIndex);
    }

    private void expireObservers(Effects out) {
        List<PeerProgress> observers = peers.observers();
        for (int i = observers.size() - 1; i >= 0; i--) {
            if (state.tick() - observers.get(i).contactTick() >= state.settings.electionTicksMin()) {
                out.mark("observer-expired");
                observers.remove(i);
            }
        }
    }

    // ---- liveness sessions --------------------------------------------------------------------------------------

    /** Stops counting on the session of a member that has sent Wake, and invites it again. */
    void onWake(ReplicaId from, Effects out) {
        PeerProgress peer = peers.find(from);
        if (peer != null) {
            boolean wasLinked = peer.link() != null;
            peer.unlink();
            if (wasLinked) {
                beginPeriodicRound(out);
            }
        }
    }

    /** A member that campaigns or sends a hello has missed the pings, or has restarted. */
    void onLeaderUnknownTo(ReplicaId member, Effects out) {
        PeerProgress peer = peers.find(member);
        if (peer != null && peer.link() != null) {
            onWake(member, out);
        }
    }

    /** The next tick acts on the other changes of a session, such as the loss of the majority. */
    void onPermit(Effects out) {
        if (links.unlinkEnded()) {
            isRelinking = true;
            beginPeriodicRound(out);
        } else {
            state.liveness.releasePermit();
        }
    }

    private void onJoinSessionResponse(
            ReplicaId from, long logId, RaftMessage.JoinSessionResponse joined, Effects out) {
        RaftMessage.HeartbeatResponse response = joined.response();
        PeerProgress peer = peers.find(from);
        if (peer == null || !state.configuration().isMember(from)) {
            out.send(from, new RaftMessage.Wake(state.term(), rounds.latest(), RaftMessage.Wake.NO_ACK));
            return;
        }
        onHeartbeatResponse(from, logId, response, out);
        if (response.round() > rounds.latest() || !links.onJoined(peer, joined, out)) {
            return;
        }
        if (peer.hasLostMatchBeforeJoining(response.durableIndex())) {
            replicator.onMatchLost(peer, out);
        }
        links.announceCommit(peer);
        if (isRelinking && links.areAllLinked()) {
            isRelinking = false;
            state.liveness.releasePermit();
        }
    }

    // ---- messages -----------------------------------------------------------------------------------------------

    @Override
    public RoleState onMessage(ReplicaId from, long logId, RaftMessage message, Effects out) {
        if (!peers.admitResponse(state, from, logId, rounds.latest())) {
            out.mark("response-from-other-log-dropped");
            return this;
        }
        switch (message) {
            case RaftMessage.JoinSessionResponse response -> onJoinSessionResponse(from, logId, response, out);
            case RaftMessage.AppendAccepted accepted -> onAppendAccepted(from, logId, accepted, out);
            case RaftMessage.AppendRejected rejected -> {
                PeerProgress peer = recordReplication(from, out);
                if (peer != null) {
                    replicator.onAppendRejected(peer, rejected, out);
                }
            }
            case RaftMessage.HeartbeatResponse response -> onHeartbeatResponse(from, logId, response, out);
            case RaftMessage.SnapshotProgress progress -> {
                PeerProgress peer = recordReplication(from, out);
                if (peer != null) {
                    replicator.onSnapshotProgress(peer, progress, out);
                }
            }
            case RaftMessage.AppendEntries _,
                    RaftMessage.Heartbeat _,
                    RaftMessage.InstallSnapshot _,
                    RaftMessage.JoinSession _ -> out.mark("second-leader-of-term-dropped");
            // Late responses to the election.
            case RaftMessage.PreVoteResponse _,
                    RaftMessage.VoteResponse _,
                    RaftMessage.PreVoteRequest _,
                    RaftMessage.RequestVote _,
                    RaftMessage.TimeoutNow _,
                    RaftMessage.LeaderHint _,
                    RaftMessage.Liveness _,
                    RaftMessage.ObserverHello _ -> {}
        }
        return stepDownIfRemoved(out);
    }

    private void onAppendAccepted(ReplicaId from, long logId, RaftMessage.AppendAccepted accepted, Effects out) {
        PeerProgress peer = recordReplication(from, out);
        if (peer == null || isBeyondLog(accepted.durableIndex(), out)) {
            return;
        }
        if (!peer.isOwnSession(accepted.session())) {
            out.mark("response-from-former-log-dropped");
            return;
        }
        peer.setLogId(logId);
        peer.setHasReaders(accepted.hasReaders());
        boolean advanced = peer.advanceMatch(accepted.durableIndex());
        if (accepted.session() == peer.session()) {
            peer.becomeReplicate();
        }
        if (advanced) {
            onMatchAdvanced(out);
        }
        replicator.replicate(peer, out);
        replicator.sendCommit(peer, out);
        links.announceCommit(peer);
    }

    private void onMatchAdvanced(Effects out) {
        stalls.onStored();
        maybeCommit(out);
        transfer.maybeSendTimeoutNow(out);
    }

    private void onHeartbeatResponse(ReplicaId from, long logId, RaftMessage.HeartbeatResponse response, Effects out) {
        PeerProgress peer = recordContact(from, out);
        if (peer == null || isBeyondLog(response.durableIndex(), out)) {
            return;
        }
        if (response.round() > rounds.latest()) {
            out.mark("heartbeat-response-of-unknown-round");
            return;
        }
        if (!peer.isOwnRound(response.round())) {
            out.mark("response-from-former-log-dropped");
            return;
        }
        peer.setLogId(logId);
        if (response.round() >= peer.ackedRound()) {
            replicator.onDiskState(peer, response.disk(), out);
        }
        peer.onHeartbeatAck(response.round());
        peer.setHasReaders(response.hasReaders());
        if (rounds.isKnown(response.round())) {
            peer.renew(rounds.sentTick(response.round()));
        }
        advanceReads(out);
        // ReadIndex rounds run back to back, so only periodic rounds are used to detect a restarted peer.
        boolean acksPeriodicRound = response.round() >= rounds.latestPeriodic();
        if (acksPeriodicRound && peer.hasLostMatch(response.durableIndex())) {
            replicator.onMatchLost(peer, out);
            return;
        }
        if (peer.advanceMatch(response.durableIndex())) {
            onMatchAdvanced(out);
            links.announceCommit(peer);
        }
        if (peer.isProbeLost(response.round(), rounds.latestPeriodic())) {
            replicator.repeatProbe(peer, out);
        }
        replicator.replicate(peer, out);
    }

    private boolean isBeyondLog(long durableIndex, Effects out) {
        boolean isBeyond = durableIndex > state.log.lastIndex();
        if (isBeyond) {
            out.mark("acknowledged-beyond-log-dropped");
        }
        return isBeyond;
    }

    /** Returns the sender's progress, or null if it is neither a member nor an observer. */
    private @Nullable PeerProgress recordContact(ReplicaId from, Effects out) {
        PeerProgress peer = peers.find(from);
        if (peer == null) {
            out.mark("unknown-sender-dropped");
        } else {
            peer.recordContact(state.tick());
        }
        return peer;
    }

    private @Nullable PeerProgress recordReplication(ReplicaId from, Effects out) {
        PeerProgress peer = recordContact(from, out);
        if (peer != null) {
            peer.recordReplication(state.tick());
        }
        return peer;
    }

    /** Registers a non-member that wants to replicate the log. Observers are tracked only in this leader's memory. */
    void onObserverHello(ReplicaId from, long logId, RaftMessage.ObserverHello hello, Effects out) {
        if (hello.term() > state.term()) {
            out.mark("hello-of-later-term-ignored");
            return;
        }
        PeerProgress known = peers.find(from);
        if (known != null) {
            if (!state.configuration().isVoter(from) || state.configuration().isVoter(from, logId)) {
                known.recordContact(state.tick());
            }
            onLeaderUnknownTo(from, out);
            return;
        }
        if (peers.observers().size() >= PeerSet.MAX_OBSERVERS) {
            out.mark("too-many-observers");
            return;
        }
        long nextIndex = Math.min(hello.lastIndex(), state.log.lastIndex()) + 1;
        PeerProgress observer = new PeerProgress(from, nextIndex, state.nextSession(), rounds.latest(), state.tick());
        peers.observers().add(observer);
        replicator.replicate(observer, out);
    }

    // ---- membership ---------------------------------------------------------------------------------------------

    private RoleState changeMembership(Input.ChangeMembership change, Effects out) {
        ChangeRejectReason rejection =
                transfer.isInProgress() ? ChangeRejectReason.TRANSFERRING : membership.validate(change.configuration());
        if (rejection != null) {
            out.addResult(new Effects.Result.ChangeRejected(change.token(), rejection));
            return this;
        }
        long index = log.append(membership.withLogIds(change.configuration()), out);
        peers.syncWithConfiguration(state, rounds.latest());
        out.addResult(new Effects.Result.ChangeAppended(change.token(), index, state.term()));
        replicateToAll(out);
        // Entries that were waiting for a removed voter may have a majority now.
        maybeCommit(out);
        return stepDownIfRemoved(out);
    }

    /**
     * A removed or demoted leader leads until that change commits, without counting itself (Raft thesis, section
     * 4.2.2).
     */
    private RoleState stepDownIfRemoved(Effects out) {
        if (state.isVoter() || state.configurations.currentIndex() > state.commitIndex()) {
            return this;
        }
        out.mark("removed-leader-steps-down");
        transfer.nominate(CampaignReason.REASSIGNMENT, out);
        return FollowerRole.afterStepDown(state, CampaignReason.REASSIGNMENT);
    }

    long pinnedIndex() {
        long pinned = Long.MAX_VALUE;
        List<PeerProgress> members = peers.members();
        for (int i = 0; i < members.size(); i++) {
            pinned = Math.min(pinned, members.get(i).pinnedIndex());
        }
        return pinned;
    }

    List<PeerStatus> peers() {
        List<PeerStatus> statuses = new ArrayList<>();
        for (PeerProgress peer : peers.members()) {
            PeerStatus.MemberType voter =
                    peer.hasLostLog() ? PeerStatus.MemberType.LOST_VOTER : PeerStatus.MemberType.VOTER;
            statuses.add(status(peer, state.configuration().isVoter(peer.id) ? voter : PeerStatus.MemberType.LEARNER));
        }
        for (PeerProgress peer : peers.observers()) {
            statuses.add(status(peer, PeerStatus.MemberType.OBSERVER));
        }
        return statuses;
    }

    List<FollowerState> followers() {
        if (transfer.isInProgress()
                || !reads.isEmpty()
                || !state.isVoter()
                || state.configurations.currentIndex() > state.commitIndex()
                || !hasCommittedInTerm()) {
            return List.of();
        }
        List<PeerProgress> members = peers.members();
        List<FollowerState> followers = new ArrayList<>(members.size());
        for (int i = 0; i < members.size(); i++) {
            PeerProgress peer = members.get(i);
            followers.add(new FollowerState(
                    peer.id,
                    state.configuration().isVoter(peer.id),
                    peer.isUpToDate(state.commitIndex(), state.log.lastIndex()),
                    peer.mayWait()));
        }
        return followers;
    }

    long matchIndex(ReplicaId replica) {
        PeerProgress peer = peers.find(replica);
        if (peer == null) {
            return replica.equals(state.self) ? state.durability.durableIndex() : -1;
        }
        return peer.matchIndex();
    }

    boolean isTransferring() {
        return transfer.isInProgress();
    }

    int inSyncVoters(long index) {
        Configuration voters = state.configuration();
        int count = voters.isVoter(state.self) ? 1 : 0;
        for (PeerProgress peer : peers.members()) {
            count += isInSyncVoter(peer, index) ? 1 : 0;
        }
        return count;
    }

    List<Integer> outOfSyncBrokers(long index) {
        List<Integer> brokers = new ArrayList<>();
        for (PeerProgress peer : peers.members()) {
            if (!isInSyncVoter(peer, index)) {
                brokers.add(peer.id.brokerId());
            }
        }
        return List.copyOf(brokers);
    }

    private boolean isInSyncVoter(PeerProgress peer, long index) {
        return peer.state() == PeerProgress.State.REPLICATE
                && !peer.isAbsent()
                && !peer.hasLostLog()
                && index <= peer.matchIndex()
                && state.tick() - peer.contactTick() < state.settings.electionTicksMax()
                && state.configuration().isVoter(peer.id);
    }

    private PeerStatus status(PeerProgress peer, PeerStatus.MemberType memberType) {
        return new PeerStatus(
                peer.id,
                memberType,
                peer.matchIndex(),
                state.tick() - peer.contactTick(),
                membership.isCaughtUp(peer),
                membership.keepsUp(peer),
                peer.state() == PeerProgress.State.SNAPSHOT,
                peer.state() == PeerProgress.State.REPLICATE,
                !peer.disk().shouldNotLead(),
                !peer.disk().isFull() && !peer.disk().isCorrupt());
    }

    // ---- reads and transfer -------------------------------------------------------------------------------------

    private void readIndex(Input.ReadIndex read, Effects out) {
        if (!reads.add(read.token())) {
            out.addResult(new Effects.Result.ReadFailed(read.token(), RejectReason.OVERLOADED, state.self));
            return;
        }
        advanceReads(out);
    }

    /** Completes the reads that a majority has confirmed and starts a heartbeat round for queued ones. */
    private void advanceReads(Effects out) {
        reads.onQuorumAck(tracker.ackedRound(rounds.latest()), out);
        if (!reads.needsRound() || !hasCommittedInTerm()) {
            return;
        }
        long round = rounds.begin(state.tick());
        List<PeerProgress> members = peers.members();
        for (int i = 0; i < members.size(); i++) {
            if (state.configuration().isVoter(members.get(i).id)) {
                out.send(members.get(i).id, heartbeat(members.get(i), round));
            }
        }
        reads.onRoundStart(round, state.commitIndex());
        // A single voter confirms its own round immediately.
        reads.onQuorumAck(tracker.ackedRound(round), out);
    }

    private boolean hasCommittedInTerm() {
        return state.log.termAt(state.commitIndex()) == state.term();
    }

    void nominateSuccessor(CampaignReason reason, Effects out) {
        transfer.nominate(reason, out);
    }

    RoleState resign(Effects out) {
        nominateSuccessor(CampaignReason.SHUTDOWN, out);
        return FollowerRole.afterStepDown(state, CampaignReason.SHUTDOWN);
    }

    /** Completes pending reads and any transfer when leadership ends, for any reason. */
    void onLeadershipEnded(boolean isHalted, Effects out) {
        state.liveness.releaseFollowers();
        reads.failAll(isHalted ? RejectReason.HALTED : RejectReason.NOT_LEADER, state.leader(), out);
        transfer.onLeadershipEnded(isHalted, leaderTerm, out);
    }

    // ---- other inputs -------------------------------------------------------------------------------------------

    @Override
    public RoleState onPersisted(Effects out) {
        stalls.onStored();
        maybeCommit(out);
        return stepDownIfRemoved(out);
    }

    void onPeerUnreachable(ReplicaId replica, Effects out) {
        PeerProgress peer = peers.find(replica);
        if (peer != null && (peer.link() == null || !peer.isSettled(state.log.lastIndex()))) {
            replicator.onPeerUnreachable(peer, out);
        }
    }

    void onEntriesRead(Input.EntriesRead read, Effects out) {
        PeerProgress peer = peers.find(read.forPeer());
        if (peer != null) {
            replicator.onEntriesRead(peer, read, out);
        }
    }

    void onSnapshotRead(Input.SnapshotRead read, Effects out) {
        PeerProgress peer = peers.find(read.forPeer());
        if (peer != null) {
            replicator.onSnapshotRead(peer, read, out);
        }
    }

    // ---- commit -------------------------------------------------------------------------------------------------

    /**
     * Advances the commit index. Only entries of the current term commit by counting replicas: an older entry on a
     * majority can still be overwritten by another leader (Raft paper, section 5.4.2).
     */
    private void maybeCommit(Effects out) {
        long before = state.commitIndex();
        long index = tracker.durableIndex();
        if (index <= before || state.log.termAt(index) != state.term()) {
            return;
        }
        if (state.log.termOrUnknown(before) != state.term()) {
            // The election is complete.
            state.liveness.releasePermit();
        }
        log.onCommit(before, index);
        state.advanceCommit(index, out);
        stalls.onProgress();
        advanceReads(out);
        List<PeerProgress> members = peers.members();
        for (int i = 0; i < members.size(); i++) {
            replicator.sendCommit(members.get(i), out);
            links.announceCommit(members.get(i));
        }
    }

    private void replicateToAll(Effects out) {
        List<PeerProgress> members = peers.members();
        for (int i = 0; i < members.size(); i++) {
            replicator.replicate(members.get(i), out);
        }
        List<PeerProgress> observers = peers.observers();
        for (int i = 0; i < observers.size(); i++) {
            replicator.replicate(observers.get(i), out);
        }
    }

    /** Returns the start of the read lease; see {@link RaftStatus#quorumTick}. */
    long quorumTick() {
        if (transfer.hasSentTimeoutNow()) {
            return -1;
        }
        long round = tracker.ackedRound(rounds.latest());
        // Fall back to the election if no round is acknowledged yet or its send tick is no longer recorded.
        long roundTick = rounds.isKnown(round) ? rounds.sentTick(round) : campaignTick;
        if (!state.liveness.usesSessions()) {
            return roundTick;
        }
        return Math.max(roundTick, tracker.renewedTick());
    }
}
