package dev.balsa.raft.core;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.Check;
import dev.balsa.raft.InvariantViolation;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.liveness.GroupLiveness;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.Predecessor;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The Raft state machine of one replica. Applies the term rules common to all roles and dispatches each input to the
 * current role. Not thread-safe. The caller executes the resulting {@link Effects} between iterations.
 */
public final class RaftCore {
    /** The {@link #dueTick} of a replica that has no timer running. */
    public static final long NEVER = Long.MAX_VALUE;

    private final GroupState state;
    private RoleState role;
    private long dueTick;

    /**
     * Creates a replica that sends heartbeats as leader, and has one of the logs with which its group was created.
     *
     * @param random source of election timeouts; its seed should differ between replicas
     * @throws InvariantViolation if the recovered log is inconsistent, or has entries but no term
     */
    public RaftCore(
            RaftSettings settings, ReplicaId self, RecoveredLog log, EntryFactory entries, RandomGenerator random) {
        this(
                settings,
                self,
                Configuration.INITIAL_LOG_ID,
                log,
                entries,
                random,
                GroupLiveness.standalone(self, settings.livenessTimeouts()));
    }

    /**
     * Creates a replica that can use liveness sessions. The ticks of {@code liveness} must equal the core's.
     *
     * @param logId the {@linkplain Configuration id} of the log. The host sends it with each of the core's messages
     */
    public RaftCore(
            RaftSettings settings,
            ReplicaId self,
            long logId,
            RecoveredLog log,
            EntryFactory entries,
            RandomGenerator random,
            GroupLiveness liveness) {
        this.state = new GroupState(settings, self, logId, log, entries, random, liveness);
        this.role = FollowerRole.afterStart(state);
        this.dueTick = state.tick() + 1;
    }

    /**
     * Processes one input. Never throws because of a peer's message: a protocol violation is dropped, and a conflict
     * with committed entries halts the replica.
     *
     * @throws RuntimeException if the entry factory throws, in which case nothing was appended
     */
    public void step(Input input, Effects out) {
        RoleState before = role;
        Role roleBefore = role.role();
        int termBefore = state.term();
        ReplicaId leaderBefore = state.leader();
        try {
            role = dispatch(input, out);
        } catch (InvariantViolation violation) {
            // This iteration's effects may depend on the invalid state. Dropping them is equivalent to crashing before
            // the iteration.
            out.clear();
            role = halt(violation.getMessage(), violation.isDivergence(), out);
        }
        if (before instanceof LeaderRole formerLeader && !(role instanceof LeaderRole)) {
            formerLeader.onLeadershipEnded(role instanceof HaltedRole, out);
        }
        if (role.role() != roleBefore || state.term() != termBefore || !Objects.equals(state.leader(), leaderBefore)) {
            out.roleChanged();
        }
        if (input instanceof Input.Stored && role.equals(before)) {
            // The eviction of entries changes no timer.
            return;
        }
        if (input instanceof Input.Tick && state.tick() < dueTick) {
            return;
        }
        // A follower in a session has no timer. The other roles review theirs once per tick, not after every input.
        dueTick = input instanceof Input.Tick || state.liveness.isInSession() ? role.dueTick() : state.tick() + 1;
    }

    /** The number of ticks elapsed. */
    public long tick() {
        return state.tick();
    }

    /** The next tick that may have an effect, assuming no other input. */
    public long dueTick() {
        return dueTick;
    }

    /** Equivalent to stepping {@link Input.Tick} this many times. All skipped ticks must precede {@link #dueTick}. */
    public void skipTicks(long ticks) {
        Check.that(
                ticks >= 0 && state.tick() + ticks < dueTick,
                "cannot skip {} ticks from tick {}: tick {} is due",
                ticks,
                state.tick(),
                dueTick);
        state.advance(ticks);
    }

    private RoleState dispatch(Input input, Effects out) {
        if (role instanceof HaltedRole) {
            if (input instanceof Input.Request request) {
                RequestRejections.halted(request, out);
            }
            return role;
        }
        return switch (input) {
            case Input.Tick _ -> {
                state.advance(1);
                // A leader's sessions change between its inputs. It acts on that once it has a permit.
                boolean isEarly = role instanceof LeaderRole && state.liveness.usesSessions() && state.tick() < dueTick;
                yield isEarly ? role : role.tick(out);
            }
            case Input.Received received -> onMessage(received.from(), received.logId(), received.message(), out);
            case Input.Request request -> {
                if (role instanceof LeaderRole leaderRole) {
                    yield leaderRole.onRequest(request, out);
                }
                RequestRejections.notLeader(request, state.leader(), out);
                yield role;
            }
            case Input.Persisted persisted ->
                state.durability.onPersisted(persisted.seq()) ? role.onPersisted(out) : role;
            case Input.PersistFailed failed -> {
                if (role instanceof LeaderRole leaderRole) {
                    // TimeoutNow needs no disk I/O and saves the group an election timeout.
                    leaderRole.nominateSuccessor(CampaignReason.DISK, out);
                }
                yield halt("storage failed: " + failed.cause(), false, out);
            }
            case Input.DiskBusy _ -> {
                state.durability.restartAges(state.tick());
                yield role;
            }
            case Input.Stored stored -> {
                state.log.onStored(stored.index(), stored.cacheBytes());
                state.log.evictLargeEntry(state.entryFactory::snapshotContext);
                yield role;
            }
            case Input.EntriesRead read -> {
                if (role instanceof LeaderRole leaderRole) {
                    leaderRole.onEntriesRead(read, out);
                }
                yield role;
            }
            case Input.DiskChanged changed -> {
                onDiskChanged(changed.disk());
                yield role;
            }
            case Input.TermsRead read -> {
                state.log.repairTerms(read.termStarts());
                yield role;
            }
            case Input.LogStartAdvanced advanced -> {
                state.advanceLogStart(advanced.snapshot(), out);
                yield role;
            }
            case Input.SnapshotRead read -> {
                if (role instanceof LeaderRole leaderRole) {
                    leaderRole.onSnapshotRead(read, out);
                }
                yield role;
            }
            case Input.SnapshotStaged staged -> {
                if (role instanceof FollowerRole) {
                    InstallSnapshotHandler.onStaged(state, staged, out);
                } else {
                    state.receiver.reset();
                }
                yield role;
            }
            case Input.PeerUnreachable unreachable -> {
                if (role instanceof LeaderRole leaderRole) {
                    leaderRole.onPeerUnreachable(unreachable.peer(), out);
                }
                yield role;
            }
            case Input.ConnectionRefused refused -> {
                onConnectionRefused(refused.peer(), out);
                yield role;
            }
            case Input.Permit _ -> onPermit(out);
            case Input.LeaderCommit commit -> {
                if (role instanceof FollowerRole followerRole) {
                    followerRole.onCommitNotice(commit.notice(), out);
                }
                yield role;
            }
            case Input.ReadersChanged changed -> onReadersChanged(changed.hasReaders(), out);
            case Input.ForceQuorum force -> forceQuorum(force, out);
            case Input.ForceRestart force -> forceRestart(force, out);
            case Input.Resign _ -> role instanceof LeaderRole leaderRole ? leaderRole.resign(out) : role;
        };
    }

    private RoleState onReadersChanged(boolean hasReaders, Effects out) {
        state.setHasReaders(hasReaders);
        if (hasReaders && role instanceof FollowerRole followerRole) {
            followerRole.onFirstReader(out);
        }
        return role;
    }

    private RoleState onPermit(Effects out) {
        if (role instanceof LeaderRole leaderRole) {
            leaderRole.onPermit(out);
        }
        return role instanceof FollowerRole followerRole ? followerRole.onPermit(out) : role;
    }

    /** A follower in a session sends no heartbeat responses, which would carry the change. Congestion is brief. */
    private void onDiskChanged(DiskState disk) {
        if (state.liveness.isInSession()
                && !disk.withoutCongestion().equals(state.disk().withoutCongestion())) {
            state.liveness.wakeLeader();
        }
        state.setDisk(disk);
    }

    private boolean mayForce(EntryId expectedLast, int term) {
        // A follower may still wait for a permit to give up on the leader.
        boolean isLeaderGone = state.liveness.isInSession() && state.liveness.isLapsed();
        return (state.leader() == null || isLeaderGone)
                && term > state.term()
                && expectedLast.equals(state.log.lastId());
    }

    private RoleState forceRestart(Input.ForceRestart force, Effects out) {
        int term = force.snapshot().id().term();
        if (!mayForce(force.expectedLast(), term)) {
            return role;
        }
        state.adoptTerm(term, out);
        state.setCampaignReason(CampaignReason.RECOVERY);
        SnapshotMetadata snapshot = force.snapshot();
        Configuration forced = snapshot.configuration().withLogIds(_ -> state.logId);
        state.installSnapshot(
                new SnapshotMetadata(snapshot.id(), snapshot.configurationIndex(), forced, snapshot.context()), 0, out);
        return CandidateRole.begin(state, out);
    }

    private RoleState forceQuorum(Input.ForceQuorum force, Effects out) {
        Configuration current = state.configuration();
        if (!mayForce(force.expectedLast(), force.term()) || !current.voters().containsAll(force.voters())) {
            return role;
        }
        state.adoptTerm(force.term(), out);
        state.setCampaignReason(CampaignReason.RECOVERY);
        LeaderLog log = new LeaderLog(state);
        log.append(force.proposals(), out);
        List<ReplicaId> voters = new ArrayList<>(force.voters());
        voters.addFirst(state.self);
        log.append(
                new Configuration(voters, force.learners())
                        .withLogIds(voter -> voter.equals(state.self) ? state.logId : current.logIdOf(voter)),
                out);
        return CandidateRole.begin(state, out);
    }

    private RoleState halt(@Nullable String reason, boolean hasDiverged, Effects out) {
        state.liveness.close();
        state.clearLeader();
        out.halt(reason == null ? "invariant violated" : reason);
        return new HaltedRole(hasDiverged);
    }

    private void onConnectionRefused(ReplicaId peer, Effects out) {
        if (role instanceof LeaderRole leaderRole) {
            leaderRole.onPeerUnreachable(peer, out);
        } else if (role instanceof FollowerRole followerRole && peer.equals(state.leader())) {
            followerRole.onLeaderConnectionRefused(out);
        }
    }

    // ---- messages -----------------------------------------------------------------------------------------------

    private RoleState onMessage(ReplicaId from, long logId, RaftMessage message, Effects out) {
        if (from.equals(state.self) || !MessageValidator.isWellFormed(message)) {
            out.mark("malformed-message-dropped");
            return role;
        }
        return switch (message) {
            case RaftMessage.PreVoteRequest request -> {
                boolean hasPrecedence = role instanceof PreCandidateRole own && own.precedes(from, request);
                boolean granted = VoteHandler.handlePreVote(state, from, request, hasPrecedence, out);
                if (granted && role instanceof PreCandidateRole preCandidate) {
                    preCandidate.onPreVoteGranted(from, request.proposedTerm());
                } else if (role instanceof LeaderRole leaderRole) {
                    leaderRole.onLeaderUnknownTo(from, out);
                } else if (!granted && role instanceof FollowerRole followerRole) {
                    yield followerRole.onPreVoteRejected(from, request, out);
                }
                yield role;
            }
            case RaftMessage.Wake wake -> {
                if (role instanceof LeaderRole leaderRole) {
                    leaderRole.onWake(from, out);
                } else if (role instanceof FollowerRole followerRole && wake.term() == state.term()) {
                    followerRole.onReleased(from, wake.round(), out);
                }
                yield role;
            }
            case RaftMessage.JoinSessionResponse response
            when !(role instanceof LeaderRole && response.term() == state.term()) -> {
                out.send(
                        from,
                        new RaftMessage.Wake(response.term(), RaftMessage.Wake.ALL_ROUNDS, RaftMessage.Wake.NO_ACK));
                yield role;
            }
            case RaftMessage.JoinSession join
            when join.term() < state.term() -> {
                out.send(
                        from,
                        new RaftMessage.HeartbeatResponse(
                                state.term(), join.heartbeat().round(), 0));
                yield role;
            }
            case RaftMessage.RequestVote request -> onRequestVote(from, request, out);
            case RaftMessage.ObserverHello hello -> {
                if (role instanceof LeaderRole leaderRole) {
                    leaderRole.onObserverHello(from, logId, hello, out);
                } else {
                    sendLeaderHint(from, out);
                }
                yield role;
            }
            case RaftMessage.AppendEntries append
            when append.term() < state.term() -> {
                // Return the current term to a stale leader, which may be unable to reach any other replica.
                out.send(
                        from,
                        new RaftMessage.AppendRejected(
                                state.term(),
                                append.session(),
                                append.prevIndex(),
                                0,
                                state.log.lastIndex() + 1,
                                state.log.lastIndex()));
                yield role;
            }
            case RaftMessage.Heartbeat heartbeat
            when heartbeat.term() < state.term() -> {
                out.send(from, new RaftMessage.HeartbeatResponse(state.term(), heartbeat.round(), 0));
                yield role;
            }
            case RaftMessage.InstallSnapshot install
            when install.term() < state.term() -> {
                out.send(from, new RaftMessage.SnapshotProgress(state.term(), install.session(), 0));
                yield role;
            }
            case RaftMessage.AppendEntries _,
                    RaftMessage.InstallSnapshot _,
                    RaftMessage.SnapshotProgress _,
                    RaftMessage.Heartbeat _,
                    RaftMessage.PreVoteResponse _,
                    RaftMessage.VoteResponse _,
                    RaftMessage.AppendAccepted _,
                    RaftMessage.AppendRejected _,
                    RaftMessage.HeartbeatResponse _,
                    RaftMessage.LeaderHint _,
                    RaftMessage.Liveness _,
                    RaftMessage.TimeoutNow _ -> checkTermAndDispatch(from, logId, message, out);
        };
    }

    private void sendLeaderHint(ReplicaId observer, Effects out) {
        ReplicaId leader = state.leader();
        if (leader != null && !leader.equals(observer) && !state.isLeaderSuspected()) {
            out.send(observer, new RaftMessage.LeaderHint(state.term(), leader));
        }
    }

    private RoleState onRequestVote(ReplicaId from, RaftMessage.RequestVote request, Effects out) {
        if (request.term() < state.term()) {
            out.send(from, new RaftMessage.VoteResponse(state.term(), false));
            return role;
        }
        if (!request.transfer() && state.isStickyAgainst(from)) {
            // Do not adopt the candidate's term either, as that alone would depose the leader.
            out.mark("vote-ignored-leader-alive");
            return role;
        }
        if (request.transfer() && request.term() - 1 == state.term() && role instanceof FollowerRole followerRole) {
            followerRole.onTermAdopted(state.liveness.isInSession());
            state.onLeaseRevoked();
        }
        RoleState next = request.term() > state.term() ? enterTerm(request.term(), out) : role;
        if (VoteHandler.handleVote(state, from, request, out) && next instanceof FollowerRole followerRole) {
            followerRole.onVoteGranted();
        }
        return next;
    }

    /**
     * A higher term makes this replica a follower first, so such a response never counts as a vote or acknowledgement.
     */
    private RoleState checkTermAndDispatch(ReplicaId from, long logId, RaftMessage message, Effects out) {
        if (message instanceof RaftMessage.PreVoteResponse response && response.term() < state.term()) {
            return onLowerTermPreVote(from, logId, response, out);
        }
        if (message.term() < state.term()) {
            out.mark("message-of-earlier-term-dropped");
            return role;
        }
        if (message.term() > state.term()) {
            state.preserveLease(from);
        }
        RoleState next = message.term() > state.term() ? enterTerm(message.term(), out) : role;
        return next.onMessage(from, logId, message, out);
    }

    /** The pre-vote of a voter that missed elections must still count (canonical/raft#279). */
    private RoleState onLowerTermPreVote(
            ReplicaId from, long logId, RaftMessage.PreVoteResponse response, Effects out) {
        return role instanceof PreCandidateRole preCandidate
                ? preCandidate.onPreVoteResponse(from, logId, response.proposedTerm(), response.granted(), out)
                : role;
    }

    /**
     * Adopts a higher term. A follower keeps its election deadline, which only leader contact or granting a vote
     * resets.
     */
    private RoleState enterTerm(int term, Effects out) {
        boolean wasInSession = state.liveness.isInSession();
        state.adoptTerm(term, out);
        if (role instanceof FollowerRole followerRole) {
            followerRole.onTermAdopted(wasInSession);
            return followerRole;
        }
        return new FollowerRole(state);
    }

    // ---- status -------------------------------------------------------------------------------------------------

    public RaftStatus status() {
        boolean isLeader = role instanceof LeaderRole;
        return new RaftStatus(
                state.self,
                state.logId,
                role.role(),
                state.term(),
                state.votedFor(),
                state.leader(),
                state.log.base().index(),
                state.log.lastIndex(),
                state.log.lastTerm(),
                state.durability.durableIndex(),
                state.commitIndex(),
                state.tick(),
                role instanceof LeaderRole leaderRole ? leaderRole.quorumTick() : 0,
                isLeader && state.log.termAt(state.commitIndex()) == state.term(),
                state.configuration(),
                state.mayCampaign(),
                isLeader ? state.campaignReason() : CampaignReason.UNKNOWN);
    }

    /** Takes time linear in the number of uncommitted entries. */
    public LogTail tail() {
        return LogTail.of(state.log, state.commitIndex());
    }

    /** Returns the last entry, or its stand-in if the log is empty or the entry is unreadable. */
    public Predecessor lastEntry() {
        return state.log.last();
    }

    /** As {@link RaftStatus#isMember}, but cheaper. */
    public boolean isMember() {
        return state.mayCampaign() || state.configuration().learners().contains(state.self);
    }

    /** Whether the replica has halted because the leader's log contradicts an entry that it has committed. */
    public boolean hasDiverged() {
        return role instanceof HaltedRole halted && halted.hasDiverged();
    }

    public Role role() {
        return role.role();
    }

    /** Whether this replica has no work outstanding, and liveness sessions watch its peers for it. */
    public boolean isQuiescent() {
        return role instanceof LeaderRole leaderRole
                ? leaderRole.isQuiescent()
                : state.liveness.isInSession() && state.commitIndex() == state.log.lastIndex();
    }

    /** The replication status of each peer. Empty unless this replica is the leader. */
    public List<PeerStatus> peers() {
        return role instanceof LeaderRole leaderRole ? leaderRole.peers() : List.of();
    }

    public ReplicaId self() {
        return state.self;
    }

    /** The other members. Empty unless this replica is a leader whose new entries need only reach a majority soon. */
    public List<FollowerState> followers() {
        return role instanceof LeaderRole leaderRole ? leaderRole.followers() : List.of();
    }

    /** The last index known to be durable on this leader or its peer. -1 if this is no leader, or that is no peer. */
    public long matchIndex(ReplicaId replica) {
        return role instanceof LeaderRole leaderRole ? leaderRole.matchIndex(replica) : -1;
    }

    /** Whether this replica leads and is handing over to another one. */
    public boolean isTransferring() {
        return role instanceof LeaderRole leaderRole && leaderRole.isTransferring();
    }

    public int voterCount() {
        return state.configuration().voters().size();
    }

    /** Counts the voters that respond and have stored this index, including the leader. 0 on other replicas. */
    public int inSyncVoters(long index) {
        return role instanceof LeaderRole leaderRole ? leaderRole.inSyncVoters(index) : 0;
    }

    /** Returns the broker of each member that {@link #inSyncVoters} does not count. Empty on other replicas. */
    public List<Integer> outOfSyncBrokers(long index) {
        return role instanceof LeaderRole leaderRole ? leaderRole.outOfSyncBrokers(index) : List.of();
    }

    public long commitIndex() {
        return state.commitIndex();
    }

    /** The highest index known to be committed. It lies beyond the log of a lagging follower. */
    public long leaderCommitIndex() {
        return state.leaderCommitIndex();
    }

    /** The tick of the leader's last message or ping if this is a following voter with a healthy disk, or else -1. */
    public long followingTick() {
        return role instanceof FollowerRole
                        && state.leader() != null
                        && state.isVoter()
                        && !state.disk().shouldNotLead()
                ? state.tick() - state.ticksSinceLeaderContact()
                : -1;
    }

    /** Metadata of the snapshot that precedes the first log entry. */
    public SnapshotMetadata base() {
        return state.log.snapshot();
    }

    /**
     * The index after which entries should be retained for members catching up from a snapshot, or {@link
     * Long#MAX_VALUE} if there are none or this replica is not the leader.
     */
    public long pinnedIndex() {
        return role instanceof LeaderRole leaderRole ? leaderRole.pinnedIndex() : Long.MAX_VALUE;
    }

    /** Whether this replica knows that exactly this entry is committed. */
    public boolean isCommitted(long index, int term) {
        return index <= state.commitIndex()
                && index >= state.log.base().index()
                && state.log.termOrUnknown(index) == term;
    }

    /**
     * Compares this log with an entry that another replica has committed. Only a leader that has committed an entry of
     * its term can rely on the result.
     */
    public Agreement compareCommitted(EntryId entry) {
        EntryId base = state.log.base();
        if (entry.index() > state.commitIndex()) {
            // A successor may have committed an entry of this term that this leader still takes for uncommitted.
            boolean isOwn = entry.term() == state.term() && entry.index() <= state.log.lastIndex();
            return isOwn || entry.term() > state.term() ? Agreement.AHEAD : Agreement.CONFLICTS;
        }
        if (entry.index() == 0) {
            return Agreement.MATCHES;
        }
        // The entries of one term come from one leader, so the base vouches for those of its own term.
        int term = state.log.termOrUnknown(Math.max(entry.index(), base.index()));
        if (term == EntryId.UNKNOWN_TERM || (entry.index() < base.index() && entry.term() < term)) {
            return Agreement.UNKNOWN;
        }
        return term == entry.term() ? Agreement.MATCHES : Agreement.CONFLICTS;
    }

    /** The last entry that this replica knows to be committed, or the log's base. */
    public EntryId lastCommitted() {
        EntryId base = state.log.base();
        long index = Math.min(state.commitIndex(), state.log.lastIndex());
        return index <= base.index() ? base : new EntryId(index, state.log.termAt(index));
    }

    public long durableIndex() {
        return state.durability.durableIndex();
    }

    /** Index of the oldest entry in memory. Entries reported by {@link Input.Stored} may have been evicted. */
    public long firstIndexInMemory() {
        return state.log.firstIndexInMemory();
    }

    /** Entries {@code fromIndex..toIndex} inclusive; all of them must still be in memory. */
    public List<Entry> entries(long fromIndex, long toIndex) {
        return state.log.range(fromIndex, toIndex);
    }
}
