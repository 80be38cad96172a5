package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.liveness.Link;
import dev.balsa.raft.log.DiskState;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The leader's view of one peer's replication progress, valid for one term. Modeled on etcd's {@code tracker.Progress}.
 *
 * <p>A peer starts in PROBE and moves to REPLICATE when it accepts a request of the current replication session. A
 * rejection or suspected message loss returns it to PROBE. From either state it enters SNAPSHOT if the entries it needs
 * have been deleted.
 */
final class PeerProgress {
    enum State {
        /**
         * The point where the logs diverge is unknown. The leader sends one AppendEntries request at a time and lowers
         * {@code nextIndex} after each rejection.
         */
        PROBE,
        /**
         * {@code nextIndex} precedes the leader's first index, so the leader sends InstallSnapshot (Raft paper, section
         * 7) and no entries. Moves to REPLICATE when the peer acknowledges the snapshot, or to PROBE if it turns out
         * not to need one.
         */
        SNAPSHOT,
        /**
         * The steady state: the logs match, so the leader pipelines AppendEntries requests and advances {@code
         * nextIndex} optimistically, limited by the in-flight window.
         */
        REPLICATE
    }

    final ReplicaId id;

    /**
     * Unacknowledged AppendEntries requests. A full window pauses replication. Cleared on entering PROBE or SNAPSHOT.
     */
    final InFlightWindow window = new InFlightWindow();

    /**
     * The first replication session of this object. Responses to earlier sessions are ignored: the peer sent them as an
     * observer and may have deleted its log since.
     */
    private final long firstSession;

    /** The latest heartbeat round at creation. Responses up to this round are ignored for the same reason. */
    private final long roundAtCreation;

    /** The log from which all progress here comes. Empty until the peer has responded to a request of this object. */
    private OptionalLong logId = OptionalLong.empty();

    /** Whether the peer is a voter whose latest response came from another log than the configuration names. */
    private boolean hasLostLog;

    /** Determines which messages the leader sends to this peer. */
    private State state = State.PROBE;

    /** Sent in requests and echoed in responses, to detect stale ones. Increases on entering PROBE or SNAPSHOT. */
    private long session;

    /**
     * The highest index known to match the leader's log and to be durable on the peer. Starts at 0 and never decreases.
     */
    private long matchIndex;

    /**
     * The index of the next entry to send. In REPLICATE, the entries in {@code (matchIndex, nextIndex)} are in flight.
     * Invariant: {@code 0 <= matchIndex < nextIndex}.
     */
    private long nextIndex;

    /** The value of {@link #nextIndex} at the last probe. */
    private long probedIndex;

    /** Whether sending is paused, because a probe awaits its response or the peer is unreachable. Only in PROBE. */
    private boolean probeInFlight;

    /** The latest heartbeat round when {@link #probeInFlight} was set. */
    private long probeRound;

    /** The target of the previous catch-up round if the peer reached it in time, otherwise 0. */
    private long completedCatchUpIndex;

    /** The tick of the peer's last message, initially the creation tick. Used for CheckQuorum and observer expiry. */
    private long contactTick;

    /** The latest heartbeat round the peer acknowledged, or 0. Used for ReadIndex and the read lease. */
    private long ackedRound;

    /** The send tick of the latest heartbeat, or ping of a former link, that the peer accepted; or 0. */
    private long renewedTick;

    /** The tick of the last response to a ping of a former link. */
    private long pongTick;

    /** The tick of the last response to entries or to a snapshot. */
    private long replicationTick;

    /** Null while the peer needs periodic heartbeats. */
    private @Nullable Link link;

    /** The first round that has invited the peer since it was unlinked, or 0. Earlier responses promise nothing. */
    private long invitedRound;

    /** The value of {@link #matchIndex} at {@link #invitedRound}. */
    private long matchAtInvitation;

    /** Consecutive periodic rounds at which the peer lacked entries and its match index had not advanced. */
    private int quietRounds;

    /** The value of {@link #matchIndex} when the latest periodic round started. */
    private long matchAtRoundStart;

    /** Consecutive periodic rounds in REPLICATE with entries in flight and no progress. */
    private int stalledRounds;

    /** Whether entries are being read from storage for this peer. At most one read is in flight. */
    private boolean readInFlight;

    /** Whether reads are paused until the next periodic round because the last one returned nothing. */
    private boolean readDeferred;

    /** The snapshot being sent. Invariant: non-null exactly in SNAPSHOT. */
    private @Nullable SnapshotTransfer transfer;

    /** True from entering SNAPSHOT until the peer has caught up. See {@link #pinnedIndex}. */
    private boolean isRecovering;

    /** From the peer's latest heartbeat response. Data entries are withheld while it does not accept them. */
    private DiskState disk = DiskState.HEALTHY;

    /** The index of the last snapshot the peer acknowledged, or 0. */
    private long snapshotIndex;

    /** Whether the peer serves reads, according to its latest response. */
    private boolean hasReaders;

    /** The highest index that an AppendEntries request has allowed the peer to commit. Heartbeats cover a loss. */
    private long sentCommitIndex;

    PeerProgress(ReplicaId id, long nextIndex, long session, long roundAtCreation, long tick) {
        this.id = id;
        this.nextIndex = nextIndex;
        this.probedIndex = nextIndex;
        this.session = session;
        this.firstSession = session;
        this.roundAtCreation = roundAtCreation;
        this.contactTick = tick;
    }

    State state() {
        return state;
    }

    long session() {
        return session;
    }

    /** Whether the replication session started after this object was created. See {@link #firstSession}. */
    boolean isOwnSession(long responseSession) {
        return responseSession >= firstSession;
    }

    /** Whether the heartbeat round started after this object was created. See {@link #roundAtCreation}. */
    boolean isOwnRound(long round) {
        return round > roundAtCreation;
    }

    OptionalLong logId() {
        return logId;
    }

    void setLogId(long id) {
        if (logId.isEmpty()) {
            logId = OptionalLong.of(id);
        }
    }

    boolean hasLostLog() {
        return hasLostLog;
    }

    void setHasLostLog(boolean now) {
        hasLostLog = now;
    }

    long matchIndex() {
        return matchIndex;
    }

    long nextIndex() {
        return nextIndex;
    }

    boolean isProbeInFlight() {
        return probeInFlight;
    }

    /** The tick of the peer's last message in this group, or of its last response to a ping. */
    long contactTick() {
        return Math.max(Math.max(contactTick, pongTick), link == null ? 0 : link.contactTick());
    }

    /** The tick of the peer's last message in this group. */
    long responseTick() {
        return contactTick;
    }

    void recordContact(long tick) {
        contactTick = tick;
        if (link != null) {
            link.onTraffic();
        }
    }

    long replicationTick() {
        return replicationTick;
    }

    void recordReplication(long tick) {
        replicationTick = tick;
        if (link != null) {
            link.onReplication(tick);
        }
    }

    void renew(long sentTick) {
        renewedTick = Math.max(renewedTick, sentTick);
    }

    long renewedTick() {
        return link == null ? renewedTick : Math.max(renewedTick, link.renewedTick());
    }

    // ---- liveness session ---------------------------------------------------------------------------------------

    @Nullable
    Link link() {
        return link;
    }

    boolean hasLiveLink() {
        return link != null && link.isLive();
    }

    /** Whether the peer's broker does not respond, or has returned and the group has had no permit to react. */
    boolean isAbsent() {
        return link != null && !link.isLive();
    }

    void onInvited(long round) {
        if (invitedRound == 0) {
            invitedRound = round;
            matchAtInvitation = matchIndex;
        }
    }

    boolean awaitsJoin(long responseRound) {
        return link == null && invitedRound > 0 && responseRound >= invitedRound;
    }

    /** As {@link #hasLostMatch}, for the response to any invitation, however slow. */
    boolean hasLostMatchBeforeJoining(long durableIndex) {
        return state == State.REPLICATE && durableIndex < matchAtInvitation;
    }

    void setLink(Link joined) {
        link = joined;
    }

    /** Stops counting on the liveness session. The pings that the peer has accepted so far still count. */
    void unlink() {
        invitedRound = 0;
        if (link != null) {
            pongTick = Math.max(pongTick, link.contactTick());
            renewedTick = Math.max(renewedTick, link.renewedTick());
            link.close();
            link = null;
        }
    }

    /** Whether the peer has stored the log up to this index, and has nothing to report. */
    boolean isSettled(long lastIndex) {
        return state == State.REPLICATE && matchIndex == lastIndex && disk.capacity() != DiskState.Capacity.CONGESTED;
    }

    /**
     * Called before {@link #onRoundStart}. Returns whether a peer with a live link needs a heartbeat all the same, to
     * resume its replication. A peer that is merely slow gets few, since they would add to its load.
     */
    boolean countQuietRound(long lastIndex) {
        quietRounds = isSettled(lastIndex) || matchIndex != matchAtRoundStart ? 0 : quietRounds + 1;
        return state != State.REPLICATE
                || disk.capacity() == DiskState.Capacity.CONGESTED
                || (quietRounds > 0 && quietRounds % 4 == 0);
    }

    // ---- heartbeats ---------------------------------------------------------------------------------------------

    /**
     * Called at the start of each periodic heartbeat round.
     *
     * @return whether to check for a lost request because entries or a snapshot remain unacknowledged. Checks back off:
     *     on a busy machine acknowledgements take longer than a round, and checks from thousands of groups would add to
     *     the load.
     */
    boolean onRoundStart() {
        // A peer accepts a snapshot before it is durable, and loses it if it crashes in between.
        boolean awaitsSnapshot = state == State.REPLICATE && matchIndex < snapshotIndex;
        stalledRounds =
                (hasPipelinedAppends() || awaitsSnapshot) && matchIndex == matchAtRoundStart ? stalledRounds + 1 : 0;
        boolean shouldCheck = (stalledRounds == 1 && link == null)
                || stalledRounds == 4
                || (stalledRounds > 0 && stalledRounds % 8 == 0);
        matchAtRoundStart = matchIndex;
        readDeferred = false;
        return shouldCheck;
    }

    long ackedRound() {
        return ackedRound;
    }

    void onHeartbeatAck(long round) {
        ackedRound = Math.max(ackedRound, round);
    }

    /**
     * Whether a response to the latest round shows that the peer has lost its match index, as after a restart. Compares
     * with the match index when the round was sent, so that a slow response is not mistaken for this. A peer cannot
     * regain its match while it receives a snapshot, and the transfer detects a restart by itself.
     */
    boolean hasLostMatch(long durableIndex) {
        return state != State.SNAPSHOT && durableIndex < matchAtRoundStart;
    }

    /**
     * A probe counts as lost once the peer responds to a later heartbeat round, however late. ReadIndex rounds run back
     * to back, so a periodic round must have begun since the probe too.
     */
    boolean isProbeLost(long responseRound, long latestPeriodicRound) {
        return state == State.PROBE && probeInFlight && Math.min(responseRound, latestPeriodicRound) > probeRound;
    }

    DiskState disk() {
        return disk;
    }

    void setDisk(DiskState reported) {
        disk = reported;
    }

    // ---- appends ------------------------------------------------------------------------------------------------

    /**
     * Enters PROBE at {@code fromIndex}, or after the match index if that is higher. In-flight requests count as lost.
     */
    void becomeProbe(long fromIndex, long newSession) {
        state = State.PROBE;
        transfer = null;
        session = newSession;
        nextIndex = Math.max(fromIndex, matchIndex + 1);
        probeInFlight = false;
        window.releaseAll();
    }

    /**
     * The index to probe after suspected message loss. Without a known match it is the last probed index, since
     * starting at 1 would resend the whole log.
     */
    long resumeIndex() {
        return matchIndex > 0 ? matchIndex + 1 : probedIndex;
    }

    /** Pauses sending until the peer responds to the probe or to a later heartbeat round. */
    void pauseProbing(long latestRound) {
        probeInFlight = true;
        probedIndex = nextIndex;
        probeRound = latestRound;
    }

    /** @return whether the match index advanced */
    boolean advanceMatch(long durableIndex) {
        if (durableIndex <= matchIndex) {
            return false;
        }
        matchIndex = durableIndex;
        nextIndex = Math.max(nextIndex, matchIndex + 1);
        window.releaseUpTo(matchIndex);
        return true;
    }

    boolean hasReaders() {
        return hasReaders;
    }

    void setHasReaders(boolean now) {
        hasReaders = now;
    }

    void onCommitSent(long index) {
        sentCommitIndex = Math.max(sentCommitIndex, index);
    }

    /** Whether readers wait for entries that the peer holds, but does not know to be committed. */
    boolean awaitsCommit(long commitIndex) {
        return hasReaders && state == State.REPLICATE && sentCommitIndex < Math.min(commitIndex, matchIndex);
    }

    /** See {@link FollowerState#isUpToDate}. */
    boolean isUpToDate(long commitIndex, long lastIndex) {
        return state == State.REPLICATE
                && matchIndex >= commitIndex
                && nextIndex > lastIndex
                && !isAbsent()
                && !hasLostLog;
    }

    /** See {@link FollowerState#mayWait}. */
    boolean mayWait() {
        return state == State.REPLICATE && !hasReaders && !isRecovering;
    }

    boolean hasPipelinedAppends() {
        return state == State.REPLICATE && !window.isEmpty();
    }

    /** Enters REPLICATE after an accepted probe or an installed snapshot. */
    void becomeReplicate() {
        if (transfer != null) {
            snapshotIndex = transfer.snapshotIndex();
            nextIndex = Math.max(matchIndex, snapshotIndex) + 1;
            transfer = null;
        }
        state = State.REPLICATE;
        probeInFlight = false;
    }

    void onEntriesSent(long lastIndex, int sizeBytes) {
        window.add(lastIndex, sizeBytes);
        nextIndex = lastIndex + 1;
    }

    // ---- snapshots ----------------------------------------------------------------------------------------------

    /** Enters SNAPSHOT. In-flight requests count as lost. */
    SnapshotTransfer becomeSnapshot(long newSession) {
        becomeProbe(matchIndex + 1, newSession);
        state = State.SNAPSHOT;
        isRecovering = true;
        SnapshotTransfer started = new SnapshotTransfer();
        transfer = started;
        return started;
    }

    @Nullable
    SnapshotTransfer transfer() {
        return transfer;
    }

    long completedCatchUpIndex() {
        return completedCatchUpIndex;
    }

    void setCompletedCatchUpIndex(long index) {
        completedCatchUpIndex = index;
    }

    void onCaughtUp() {
        isRecovering = false;
    }

    /**
     * The index after which entries should be retained so that a recovering peer does not need another snapshot, or
     * {@link Long#MAX_VALUE} if it is not recovering.
     */
    long pinnedIndex() {
        if (!isRecovering) {
            return Long.MAX_VALUE;
        }
        return Math.max(matchIndex, transfer == null ? snapshotIndex : transfer.snapshotIndex());
    }

    // ---- reads from storage -------------------------------------------------------------------------------------

    boolean mayRead() {
        return !readInFlight && !readDeferred;
    }

    void onReadStarted() {
        readInFlight = true;
    }

    void onReadCompleted() {
        readInFlight = false;
    }

    void deferRead() {
        readDeferred = true;
    }
}
