package dev.balsa.raft.liveness;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.quorum.Majority;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One replica's part in the liveness sessions and the pacing of its event loop. Ticks count from {@link #start}, like
 * those of the replica's core. No public method calls back into the core. Not thread-safe.
 */
public final class GroupLiveness {
    /** A client counts as waiting for this many silence timeouts after its request. */
    private static final int CLIENT_TIMEOUTS = 10;

    private static final long NEVER = Long.MIN_VALUE / 2;

    private final PeerLiveness liveness;
    private final RaftGroupId group;
    private final ReplicaId self;
    private final LivenessTimeouts timeouts;
    private final Runnable onPermit;
    private final Consumer<RaftMessage.CommitNotice> onCommit;
    private long originTick;
    private boolean usesSessions;
    private boolean isPaced;
    private long clientTick = NEVER;
    private long writeTick = NEVER;
    private boolean hasWaitingRequests;

    /** Whether the last commit notice that this replica sent or received reported waiting clients. */
    private boolean areClientsAnnounced;

    private List<Link> links = List.of();

    /** The absent voters for which this replica waits before it campaigns. */
    private List<Link> awaited = List.of();

    /** The peers that may be in a session under this leader in {@link #term}. */
    private List<ReplicaId> invited = List.of();

    private @Nullable FollowerSession session;
    private boolean isFirstSuccessor;
    private int term;

    // Owned by the pacer.
    @Nullable
    Priority queuedAs;

    boolean hasPermit;

    /**
     * @param onPermit steps the core's permit input; called from {@link PeerLiveness#onTick}
     * @param onCommit steps the core's input for a commit notice; called from {@link PeerLiveness#onMessage}
     */
    public GroupLiveness(
            PeerLiveness liveness,
            RaftGroupId group,
            ReplicaId self,
            LivenessTimeouts timeouts,
            Runnable onPermit,
            Consumer<RaftMessage.CommitNotice> onCommit) {
        this.liveness = liveness;
        this.group = group;
        this.self = self;
        this.timeouts = timeouts;
        this.onPermit = onPermit;
        this.onCommit = onCommit;
    }

    /** Returns the liveness of a replica without a host, which sends heartbeats as leader. */
    public static GroupLiveness standalone(ReplicaId self, LivenessTimeouts timeouts) {
        PeerLiveness unused = new PeerLiveness(/* endpoint= */ 0, /* maxPermits= */ 1, (_, _) -> {});
        return new GroupLiveness(unused, RaftGroupId.METADATA, self, timeouts, () -> {}, _ -> {});
    }

    // ---- for the host -------------------------------------------------------------------------------------------

    /**
     * Call before the core's first tick.
     *
     * @param withSessions whether the replica, as leader, replaces its heartbeats with liveness sessions
     * @param paced whether such a replica waits for a permit to campaign or to act on a change of its sessions
     */
    public void start(boolean withSessions, boolean paced) {
        originTick = liveness.tick();
        usesSessions = withSessions;
        isPaced = paced;
        liveness.onGroupStarted(group);
    }

    /** Wakes the peers that count on this replica, which has halted or stopped and will not vote again. */
    public void close() {
        FollowerSession current = session;
        if (current != null) {
            notifyLeader(current, false);
            leaveSession();
        }
        releaseFollowers();
        stopAwaiting();
        liveness.pacer().dequeue(this);
        releasePermit();
    }

    public boolean usesSessions() {
        return usesSessions;
    }

    /** The ticks to add to a timeout, because this event loop has been paused recently. */
    public int graceTicks() {
        return liveness.graceTicks();
    }

    RaftGroupId id() {
        return group;
    }

    long toLoopTick(long coreTick) {
        return coreTick + originTick;
    }

    long toCoreTick(long loopTick) {
        return loopTick - originTick;
    }

    // ---- pacing -------------------------------------------------------------------------------------------------

    public boolean isPaced() {
        return isPaced;
    }

    /** Records a client's request, which moves the group to the front of the queue. */
    public void onClientWaiting() {
        clientTick = liveness.tick();
        if (queuedAs != null) {
            requestPermit(queuedAs);
        }
        if (!areClientsAnnounced) {
            links.forEach(Link::repeatNotice);
        }
    }

    /** Records that a client's entries were appended. */
    public void onWrite() {
        writeTick = liveness.tick();
    }

    public boolean hasRecentWrites() {
        return isRecent(writeTick);
    }

    private boolean isRecent(long tick) {
        return liveness.tick() - tick < (long) CLIENT_TIMEOUTS * timeouts.silenceTicks();
    }

    /** While set, a client counts as waiting however old its request is. */
    public void setHasWaitingRequests(boolean now) {
        hasWaitingRequests = now;
    }

    /** The clients that waited for an election say nothing about who will wait for the next one. */
    public void onElected() {
        clientTick = NEVER;
        areClientsAnnounced = false;
        stopAwaiting();
    }

    private boolean hasWaitingClients() {
        return hasWaitingRequests || isRecent(clientTick);
    }

    /** Returns whether the followers should be quick to replace this leader. */
    boolean announceClients() {
        areClientsAnnounced = hasWaitingClients();
        return areClientsAnnounced;
    }

    /** Whether the replica may campaign now. If not, it is queued for a permit. */
    public boolean tryAcquirePermit(Priority wanted) {
        if (tryAcquireNow(priority(wanted))) {
            return true;
        }
        requestPermit(wanted);
        return false;
    }

    /** Whether this leader may transfer its leadership now. Never queues the replica. */
    public boolean tryAcquireTransferPermit() {
        return tryAcquireNow(Priority.TRANSFER);
    }

    private boolean tryAcquireNow(Priority priority) {
        return !usesSessions || !isPaced || hasPermit || liveness.pacer().tryBegin(this, priority, liveness.tick());
    }

    /** Requests a permit for the next tick, beyond the limit if necessary. */
    public void requestImmediatePermit() {
        liveness.pacer().enqueue(this, Priority.IMMEDIATE);
    }

    public void releasePermit() {
        if (hasPermit) {
            liveness.pacer().end(this);
        }
    }

    /** Returns a permit that the replica cannot use. */
    public void cancelPermit() {
        liveness.pacer().cancel(this);
    }

    /**
     * Whether the brokers of so many voters are {@link #isAbsent absent} that no campaign can succeed. Always false for
     * a replica that is not paced, whose campaigns delay no others.
     */
    public boolean isMajorityAbsent(List<ReplicaId> voters) {
        return usesSessions
                && isPaced
                && !Majority.isReached(voters.size() - absent(voters).size(), voters.size());
    }

    /** Returns the replica's permit, and requests another once the broker of an absent voter responds. */
    public void awaitMajority(List<ReplicaId> voters) {
        cancelPermit();
        stopAwaiting();
        awaited = absent(voters).stream().map(this::newWatch).toList();
    }

    private List<ReplicaId> absent(List<ReplicaId> voters) {
        return voters.stream()
                .filter(voter -> !voter.equals(self) && isAbsent(voter))
                .toList();
    }

    private Link newWatch(ReplicaId peer) {
        return new Link(this, liveness.leaderSession(route(peer), LeaderSession.WATCH, timeouts), term);
    }

    private void stopAwaiting() {
        awaited.forEach(Link::close);
        awaited = List.of();
    }

    void requestPermit() {
        requestPermit(session != null && isFirstSuccessor ? Priority.DESIGNATED : Priority.NORMAL);
    }

    private void requestPermit(Priority ifIdle) {
        liveness.pacer().enqueue(this, isPaced ? priority(ifIdle) : Priority.IMMEDIATE);
    }

    private Priority priority(Priority ifIdle) {
        if (!hasRecentWrites() && !hasWaitingClients() && !(session != null && areClientsAnnounced)) {
            return ifIdle;
        }
        if (ifIdle == Priority.RETRY || ifIdle == Priority.CLIENT_RETRY) {
            return Priority.CLIENT_RETRY;
        }
        if (session != null && !isFirstSuccessor) {
            return Priority.STANDBY;
        }
        return hasRecentWrites() ? Priority.WRITERS : Priority.CLIENTS;
    }

    void onPermit() {
        stopAwaiting();
        onPermit.run();
    }

    // ---- as leader ----------------------------------------------------------------------------------------------

    /** Identifies this event loop and process to followers. */
    public long endpoint() {
        return liveness.endpoint();
    }

    /** Records that the peer was asked to join a session, and must be released when this leadership ends. */
    public void onInvited(ReplicaId peer, int leaderTerm) {
        term = leaderTerm;
        if (!invited.contains(peer)) {
            invited = with(invited, peer);
        }
    }

    /** Counts on the liveness session that the peer has joined. */
    public Link link(ReplicaId peer, long sessionId) {
        Link link = new Link(this, liveness.leaderSession(route(peer), sessionId, timeouts), term);
        links = with(links, link);
        return link;
    }

    /**
     * Starts probing the peer's broker if necessary, and returns whether it has not responded for a silence timeout.
     */
    public boolean isAbsent(ReplicaId peer) {
        return liveness.leaderSession(route(peer), LeaderSession.WATCH, timeouts)
                .isSilent();
    }

    /** Requests a permit once the broker of an {@link #isAbsent absent} peer responds. */
    public Link watch(ReplicaId peer) {
        return link(peer, LeaderSession.WATCH);
    }

    void onLinkClosed(Link closed) {
        links = without(links, closed);
    }

    /** Releases a removed member from the invitations up to this heartbeat round. */
    public void release(ReplicaId peer, long round) {
        if (invited.contains(peer)) {
            invited = without(invited, peer);
            liveness.release(route(peer), term, round);
        }
    }

    /** Wakes the followers after the end of this leadership, since the pings of other groups would keep them asleep. */
    public void releaseFollowers() {
        links.forEach(Link::close);
        invited.forEach(peer -> liveness.release(route(peer), term, RaftMessage.Wake.ALL_ROUNDS));
        invited = List.of();
    }

    // ---- as follower --------------------------------------------------------------------------------------------

    /**
     * Accepts the pings of the leader's event loop as heartbeats from now on.
     *
     * @param succeedsFirst whether this replica should be the first to campaign if the liveness session lapses
     */
    public void join(ReplicaId leader, long leaderEndpoint, int leaderTerm, boolean succeedsFirst) {
        // A term has one leader and one process, so a member never changes its session.
        FollowerSession joined = session == null
                ? liveness.followerSession(new FollowerSession.Key(leader, leaderEndpoint), timeouts)
                : session;
        joined.members.put(group, this);
        joined.onLeaderContact();
        session = joined;
        term = leaderTerm;
        isFirstSuccessor = succeedsFirst;
        stopAwaiting();
    }

    void onCommitNotice(RaftMessage.CommitNotice notice) {
        if (notice.term() == term) {
            areClientsAnnounced = notice.hasWaitingClients();
            onCommit.accept(notice);
        }
    }

    /** Records a message from the leader, which shows that its event loop runs. */
    public void onLeaderTraffic() {
        if (session != null) {
            session.onTraffic();
        }
    }

    /** Whether this replica is a follower in a liveness session. The following methods require it. */
    public boolean isInSession() {
        return session != null;
    }

    public long sessionId() {
        return session().id;
    }

    public long leaderContactTick() {
        return session().heardTick() - originTick;
    }

    /** Whether the pings have stopped, or the connection was refused. */
    public boolean isLapsed() {
        return session().isLapsed();
    }

    /** Whether the connection to the leader was refused or reset since its last ping. */
    public boolean isRefused() {
        return session().isRefused();
    }

    public long refusedTick() {
        return session().refusedTick() - originTick;
    }

    /** Asks the leader for a new invitation, but stays in the liveness session. */
    public void wakeLeader() {
        notifyLeader(session(), false);
    }

    /**
     * Leaves the liveness session on the replica's own initiative. The session is not renewed until the leader knows.
     */
    public void withdraw() {
        notifyLeader(session(), true);
        leaveSession();
    }

    /** Leaves the liveness session silently. Safe only if the leader no longer counts on it. */
    public void leaveSession() {
        session().members.remove(group);
        session = null;
    }

    private void notifyLeader(FollowerSession current, boolean blocksRenewal) {
        current.withdrawals.add(route(current.key.leader()), term, 0, blocksRenewal, !current.isLapsed());
    }

    private FollowerSession session() {
        return Objects.requireNonNull(session, "the replica is in no liveness session");
    }

    private Route route(ReplicaId peer) {
        return new Route(group, self, peer);
    }

    private static <T> List<T> without(List<T> list, T removed) {
        List<T> shorter = new ArrayList<>(list);
        shorter.remove(removed);
        return List.copyOf(shorter);
    }

    /** Immutable lists of one or two elements are the smallest, which matters with tens of thousands of groups. */
    private static <T> List<T> with(List<T> list, T added) {
        List<T> longer = new ArrayList<>(list);
        longer.add(added);
        return List.copyOf(longer);
    }
}
