package dev.balsa.raft.core;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.Check;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.liveness.GroupLiveness;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.DurabilityTracker;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.LogView;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.membership.ConfigurationHistory;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Replica state shared by all roles. Every change to the term, vote or log goes through this class, which adds it to
 * the iteration's write.
 */
final class GroupState {
    final RaftSettings settings;
    final ReplicaId self;
    final long logId;
    final EntryFactory entryFactory;
    final LogView log;
    final DurabilityTracker durability;
    final GroupLiveness liveness;
    final ConfigurationHistory configurations;

    final FollowerAcks acks = new FollowerAcks();
    final SnapshotReceiver receiver = new SnapshotReceiver();

    private final RandomGenerator random;
    private int term;
    private @Nullable ReplicaId votedFor;
    private @Nullable ReplicaId leader;
    private long commitIndex;
    private long tick;
    private long hardStateSeq;
    private long lastSession;

    private long leaderContactTick;
    private boolean leaderSuspected;
    private CampaignReason campaignReason;
    /**
     * Before this tick, a leader that this replica no longer tracks may hold a read lease that counts on this replica.
     */
    private long priorLeaseEndTick;

    private DiskState disk = DiskState.HEALTHY;
    private boolean hasReaders;
    private long leaderCommitIndex;

    GroupState(
            RaftSettings settings,
            ReplicaId self,
            long logId,
            RecoveredLog recovered,
            EntryFactory entryFactory,
            RandomGenerator random,
            GroupLiveness liveness) {
        this.liveness = liveness;
        this.settings = settings;
        this.self = self;
        this.logId = logId;
        this.entryFactory = entryFactory;
        this.random = random;
        this.log = new LogView(recovered, settings.cacheBytes());
        this.durability = new DurabilityTracker(recovered.lastIndex());
        this.configurations = new ConfigurationHistory(
                recovered.baseConfiguration(), recovered.base().configurationIndex());
        for (RecoveredLog.ConfigurationAt at : recovered.configurations()) {
            configurations.append(at.index(), at.configuration());
        }
        HardState hardState = recovered.hardState();
        Check.that(
                hardState.term() > 0
                        || recovered.lastIndex() == recovered.baseId().index(),
                "log has entries up to index {} but no hard state, so this replica could vote twice in a term",
                recovered.lastIndex());
        // The vote applies only to the hard state's term. Discard it if the log has a higher term.
        this.term = Math.max(hardState.term(), log.lastTerm());
        this.votedFor = term == hardState.term() ? hardState.votedFor() : null;
        // Entries in segments are committed. The hint only avoids waiting for a leader and is capped at the last index.
        this.commitIndex = Math.max(log.storedIndex(), Math.min(recovered.commitHint(), log.lastIndex()));
        this.campaignReason = term == 0 ? CampaignReason.NEW_PARTITION : CampaignReason.RESTART;
        // The previous process may have acknowledged a heartbeat just before it stopped.
        if (term > 0 && !(isVoter() && configuration().voters().size() == 1)) {
            this.priorLeaseEndTick = settings.electionTicksMin();
        }
    }

    int term() {
        return term;
    }

    @Nullable
    ReplicaId votedFor() {
        return votedFor;
    }

    @Nullable
    ReplicaId leader() {
        return leader;
    }

    long commitIndex() {
        return commitIndex;
    }

    long tick() {
        return tick;
    }

    void advance(long ticks) {
        tick += ticks;
    }

    Configuration configuration() {
        return configurations.current();
    }

    /** False in a configuration that names an earlier log of this replica, as a new log meets during its copy. */
    boolean isVoter() {
        return configuration().isVoter(self, logId);
    }

    /**
     * Whether this replica may request votes. A voter whose removal is not known to be committed still may: if only it
     * has that entry, no other replica can be elected (Raft thesis, section 4.2.2).
     */
    boolean mayCampaign() {
        return isVoter()
                || (configurations.currentIndex() > commitIndex
                        && configurations.previous().isVoter(self, logId));
    }

    /** A random number of ticks between the inclusive bounds. */
    int randomTicks(int min, int max) {
        return random.nextInt(min, max + 1);
    }

    /**
     * The ids of replication sessions are never reused within a process, so responses to an earlier term or probe are
     * recognized as stale.
     */
    long nextSession() {
        return ++lastSession;
    }

    // ---- term and vote ------------------------------------------------------------------------------------------

    void adoptTerm(int newTerm, Effects out) {
        Check.that(newTerm > term, "term must increase, but the new term is {} and the current term {}", newTerm, term);
        term = newTerm;
        votedFor = null;
        clearLeader();
        acks.reset();
        receiver.reset();
        // A forced recovery can lower it.
        leaderCommitIndex = 0;
        persistHardState(out);
    }

    /** Records a vote. The response must be sent only after the write opened here is durable. */
    void vote(ReplicaId candidate, Effects out) {
        if (votedFor != null && !votedFor.equals(candidate)) {
            throw Check.violation("second vote in term {}: for {}, after a vote for {}", term, candidate, votedFor);
        }
        if (candidate.equals(votedFor)) {
            // Duplicate request. The first write may still be in flight, so open an empty write that completes after
            // it.
            openPersist(out);
            return;
        }
        votedFor = candidate;
        persistHardState(out);
    }

    /** Whether the current term and vote are durable. */
    boolean isHardStateDurable() {
        return durability.isDurable(hardStateSeq);
    }

    private void persistHardState(Effects out) {
        hardStateSeq = openPersist(out);
        out.persistHardState(new HardState(term, votedFor));
    }

    // ---- leader -------------------------------------------------------------------------------------------------

    void becomeLeader() {
        leader = self;
    }

    /** Records a valid message from the current term's leader. */
    void onLeaderContact(ReplicaId currentLeader) {
        if (leader != null && !leader.equals(currentLeader)) {
            throw Check.violation("second leader in term {}: {}, expected {}", term, currentLeader, leader);
        }
        leader = currentLeader;
        leaderContactTick = tick;
        leaderSuspected = false;
        liveness.onLeaderTraffic();
        priorLeaseEndTick = 0;
    }

    /**
     * Called before adopting a higher term from {@code sender}: the current leader has not seen that term and keeps its
     * lease.
     */
    void preserveLease(ReplicaId sender) {
        if (leader != null && !leader.equals(self) && isStickyAgainst(sender)) {
            priorLeaseEndTick = leaderContactTick() + settings.electionTicksMin();
        }
    }

    long priorLeaseEndTick() {
        return priorLeaseEndTick;
    }

    void clearLeader() {
        if (liveness.isInSession()) {
            withdrawFromSession();
        }
        if (leader != null) {
            campaignReason = leader.equals(self) ? CampaignReason.UNKNOWN : leaderLossReason();
        }
        leader = null;
        leaderSuspected = false;
    }

    /** A replica that loses a live leader to a higher term cannot tell why. */
    private CampaignReason leaderLossReason() {
        if (leaderSuspected) {
            return CampaignReason.LEADER_UNREACHABLE;
        }
        return ticksSinceLeaderContact() >= settings.electionTicksMin()
                ? CampaignReason.LEADER_TIMEOUT
                : CampaignReason.UNKNOWN;
    }

    /** Replaces the reason that {@link #clearLeader} has derived. It holds until a leader is known. */
    void setCampaignReason(CampaignReason reason) {
        campaignReason = reason;
    }

    CampaignReason campaignReason() {
        return campaignReason;
    }

    /** Leaves the liveness session without the leader's consent. Stickiness continues from the last ping. */
    void withdrawFromSession() {
        leaderContactTick = leaderContactTick();
        leaderSuspected = isLeaderSuspected();
        liveness.withdraw();
    }

    /** Leaves the liveness session because the leader no longer counts on it. */
    void leaveSession() {
        leaderContactTick = leaderContactTick();
        liveness.leaveSession();
    }

    /**
     * Call when the leader has sent TimeoutNow in the current term. It has then given up its lease, so this replica
     * need not hold up the renewals of other groups with a withdrawal.
     */
    void onLeaseRevoked() {
        if (liveness.isInSession()) {
            leaveSession();
        }
    }

    /** The minimum election timeout, extended while this event loop is short of CPU time. */
    int electionTimeoutTicks() {
        return settings.electionTicksMin() + liveness.graceTicks();
    }

    private long leaderContactTick() {
        return liveness.isInSession() ? Math.max(leaderContactTick, liveness.leaderContactTick()) : leaderContactTick;
    }

    /** Marks the leader as probably down, until its next message. */
    void suspectLeader() {
        leaderSuspected = true;
    }

    boolean isLeaderSuspected() {
        return liveness.isInSession() ? liveness.isRefused() : leaderSuspected;
    }

    long ticksSinceLeaderContact() {
        return tick - leaderContactTick();
    }

    /**
     * Leader stickiness: a replica with a live leader ignores candidates, so that a partitioned replica cannot disrupt
     * the group (Raft thesis, section 4.2.3). Does not apply if the candidate is that leader.
     */
    boolean isStickyAgainst(ReplicaId candidate) {
        if (leader == null) {
            return tick < priorLeaseEndTick;
        }
        if (leader.equals(candidate)) {
            return false;
        }
        return leader.equals(self) || (!isLeaderSuspected() && ticksSinceLeaderContact() < settings.electionTicksMin());
    }

    /** Whether the candidate's log is at least as up-to-date as this one (Raft paper, section 5.4.1). */
    boolean isCandidateLogUpToDate(long lastIndex, int lastTerm) {
        int ownTerm = log.lastTerm();
        return lastTerm != ownTerm ? lastTerm > ownTerm : lastIndex >= log.lastIndex();
    }

    boolean isDiskStalled() {
        return tick >= diskStalledTick();
    }

    /**
     * The tick at which the oldest in-flight write exceeds an election timeout. Heartbeats need no disk I/O, so without
     * this check a leader with a stalled disk would lead forever while nothing commits (hashicorp/raft#683).
     */
    long diskStalledTick() {
        return tick - durability.oldestAgeTicks(tick) + settings.electionTicksMin() + 1;
    }

    void setDisk(DiskState newState) {
        disk = newState;
    }

    DiskState disk() {
        return disk;
    }

    void setHasReaders(boolean now) {
        hasReaders = now;
    }

    boolean hasReaders() {
        return hasReaders;
    }

    void onLeaderCommit(long index) {
        leaderCommitIndex = Math.max(leaderCommitIndex, index);
    }

    /** The highest index known to be committed, which may lie beyond this log. */
    long leaderCommitIndex() {
        return Math.max(leaderCommitIndex, commitIndex);
    }

    // ---- log ----------------------------------------------------------------------------------------------------

    void append(Entry entry, Effects out) {
        log.append(entry);
        Configuration configuration = entry.configuration();
        if (configuration != null) {
            configurations.append(entry.index(), configuration);
        }
        openPersist(out);
        out.persistEntry(entry);
    }

    void truncateFrom(long index, Effects out) {
        if (index <= commitIndex) {
            throw Check.divergence(
                    "cannot truncate from index {}: the entries up to {} are committed", index, commitIndex);
        }
        acks.checkTruncation(index);
        log.truncateFrom(index);
        configurations.truncateFrom(index);
        durability.truncateFrom(index);
        openPersist(out);
        out.persistTruncation(index);
    }

    /**
     * Discards the log and resets it to the leader's snapshot. Earlier acknowledgements remain valid: those entries are
     * committed or match the leader's log, so the snapshot includes them.
     */
    void installSnapshot(SnapshotMetadata snapshot, long session, Effects out) {
        long index = snapshot.id().index();
        long keptIndex = Math.max(commitIndex, acks.matchedIndex());
        Check.that(
                index > keptIndex,
                "snapshot has index {}, expected more than the committed or matched index {}",
                index,
                keptIndex);
        durability.truncateFrom(keptIndex + 1);
        log.resetTo(snapshot);
        configurations.truncateFrom(0);
        configurations.startAfter(index, snapshot.configuration(), snapshot.configurationIndex());
        openPersist(out);
        out.persistSnapshot(snapshot);
        acks.onMatched(index, session);
        advanceCommit(index, out);
    }

    /** Records that storage has deleted the entries up to the snapshot index. */
    void advanceLogStart(SnapshotMetadata snapshot, Effects out) {
        long index = snapshot.id().index();
        if (index <= log.base().index()) {
            out.mark("log-start-known");
            return;
        }
        log.startAfter(snapshot);
        configurations.startAfter(index, snapshot.configuration(), snapshot.configurationIndex());
    }

    /** Opens the iteration's write; once durable it covers the log as it is now. */
    long openPersist(Effects out) {
        long seq = out.openPersist(durability::nextSeq);
        durability.trackWrite(seq, log.lastIndex(), tick);
        return seq;
    }

    void advanceCommit(long index, Effects out) {
        Check.that(index <= log.lastIndex(), "commit index {} is beyond the last index {}", index, log.lastIndex());
        if (index > commitIndex) {
            commitIndex = index;
            out.commitAdvanced();
        }
    }
}
