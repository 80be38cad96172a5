package dev.balsa.raft.liveness;

import dev.balsa.raft.message.RaftMessage;

/**
 * A leader's use of the liveness session that one of its followers has joined, or any replica's watch for an absent
 * broker. Ticks are those of the replica's core. Not thread-safe.
 */
public final class Link {
    final GroupLiveness group;

    private final LeaderSession session;
    private final int term;
    private long commitIndex;
    private long matchIndex;

    /** The event loop's tick at which the commit notice last changed. Owned by the session. */
    long noticeTick;

    Link(GroupLiveness group, LeaderSession session, int term) {
        this.group = group;
        this.session = session;
        this.term = term;
        session.add(this);
    }

    /** Whether the follower's event loop responds, so that the pings replace the heartbeats. */
    public boolean isLive() {
        return !session.isSilent() && !session.isEnded();
    }

    /** Whether the peer has restarted, has dropped the liveness session, or was absent and is back. */
    public boolean isEnded() {
        return session.isEnded();
    }

    /** The tick of the last response to a ping; negative if there is none. */
    public long contactTick() {
        return session.id == LeaderSession.WATCH ? -1 : group.toCoreTick(session.heardTick());
    }

    /** The send tick of the last ping that the peer accepted as a heartbeat; negative if there is none. */
    public long renewedTick() {
        return group.toCoreTick(session.renewedTick());
    }

    /** Records a message of the group, which shows that the peer's event loop runs. Renews no lease. */
    public void onTraffic() {
        session.onTraffic();
    }

    /** Records a response to the group's entries. */
    public void onReplication(long tick) {
        session.replicationTick = group.toLoopTick(tick);
    }

    /** The tick of the last response to the entries of any group in the session. */
    public long replicationTick() {
        return group.toCoreTick(session.replicationTick);
    }

    /** Sends a {@link RaftMessage.CommitNotice} with the pings until one of them is renewed. */
    public void announceCommit(long commit, long match) {
        if (commit != commitIndex || match != matchIndex) {
            commitIndex = commit;
            matchIndex = match;
            repeatNotice();
        }
    }

    /** Stops counting on the liveness session. */
    public void close() {
        session.remove(this);
        group.onLinkClosed(this);
    }

    void repeatNotice() {
        session.queueNotice(this);
    }

    RaftMessage.CommitNotice notice() {
        return new RaftMessage.CommitNotice(group.id(), term, commitIndex, matchIndex, group.announceClients());
    }
}
