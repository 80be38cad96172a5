package dev.balsa.raft.core;

import dev.balsa.raft.liveness.Link;
import java.util.List;

/**
 * Detects a leader that makes no progress although its liveness sessions are healthy. Pings say nothing about a single
 * group or a disk, so the leader has to give up by itself. A leader that is only as slow as its followers stays.
 */
final class StallDetector {
    /** Election timeouts for which a write may stall while no follower does better. */
    private static final int SHARED_DISK_TIMEOUTS = 5;

    /** Election timeouts without any response in this group. Heartbeats do not queue behind entries. */
    private static final int RESPONSE_TIMEOUTS = 5;

    /** Election timeouts without a response to entries. */
    private static final int REPLICATION_TIMEOUTS = 30;

    /** The same while other groups get responses. On a narrow link, the entries may queue behind theirs for minutes. */
    private static final int BACKLOG_TIMEOUTS = 300;

    private final GroupState state;
    private final PeerSet peers;

    /** An index that a follower stored before the leader did, and when. */
    private long overtakenIndex;

    private long overtakenTick;
    private long progressTick;

    /** The last tick with a commit or without uncommitted entries. Unlike {@link #progressTick}, it ignores reads. */
    private long committedTick;

    StallDetector(GroupState state, PeerSet peers) {
        this.state = state;
        this.peers = peers;
        onProgress();
    }

    /** Records a commit, or that nothing was waiting for a majority until now. */
    void onProgress() {
        progressTick = state.tick();
        committedTick = progressTick;
    }

    /** Call on each tick of the leader's timer, before {@link #isGroupStuck}. */
    void onTick(boolean hasReads) {
        if (state.commitIndex() == state.log.lastIndex()) {
            committedTick = state.tick();
            progressTick = hasReads ? progressTick : committedTick;
        }
    }

    /** Call when a follower or the leader has stored entries. */
    void onStored() {
        if (isOvertaken()) {
            return;
        }
        List<PeerProgress> members = peers.members();
        for (int i = 0; i < members.size(); i++) {
            overtakenIndex = Math.max(overtakenIndex, members.get(i).matchIndex());
        }
        overtakenTick = state.tick();
    }

    private boolean isOvertaken() {
        return overtakenIndex > state.durability.durableIndex();
    }

    /** The tick at which the leader gives up on its disk unless the oldest write completes. */
    long diskDeadline() {
        long stalledTick = state.diskStalledTick();
        if (!state.liveness.usesSessions() || peers.members().isEmpty()) {
            return stalledTick;
        }
        int timeoutTicks = state.settings.electionTicksMin();
        long latestTick = stalledTick + (SHARED_DISK_TIMEOUTS - 1L) * timeoutTicks;
        return isOvertaken()
                ? Math.clamp(overtakenTick + timeoutTicks + state.liveness.graceTicks(), stalledTick, latestTick)
                : latestTick;
    }

    /** Whether entries or reads have waited too long for a majority that does not respond in this group. */
    boolean isGroupStuck() {
        if (!state.liveness.usesSessions() || isRecent(progressTick, RESPONSE_TIMEOUTS)) {
            return false;
        }
        int responding = state.isVoter() ? 1 : 0;
        for (PeerProgress peer : peers.members()) {
            responding += state.configuration().isVoter(peer.id) && responds(peer) ? 1 : 0;
        }
        return 2 * responding <= state.configuration().voters().size();
    }

    private boolean responds(PeerProgress peer) {
        boolean awaitsEntries =
                peer.matchIndex() < state.log.lastIndex() && peer.disk().acceptsData();
        Link link = peer.link();
        int timeouts = link != null && isRecent(link.replicationTick(), REPLICATION_TIMEOUTS)
                ? BACKLOG_TIMEOUTS
                : REPLICATION_TIMEOUTS;
        return isRecent(peer.responseTick(), RESPONSE_TIMEOUTS)
                && (!awaitsEntries || isRecent(Math.max(committedTick, peer.replicationTick()), timeouts));
    }

    /** Whether every voter should be sent heartbeats, to find out if it responds in this group. */
    boolean isInDoubt() {
        return !isRecent(progressTick, RESPONSE_TIMEOUTS - 2);
    }

    private boolean isRecent(long tick, int timeouts) {
        return state.tick() - tick < (long) timeouts * state.settings.electionTicksMin();
    }
}
