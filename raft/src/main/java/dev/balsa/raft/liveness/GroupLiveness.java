package dev.balsa.raft.liveness;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One replica's part in the liveness sessions and the pacing of its event loop. Ticks count from {@link #start}, like
 * those of the replica's core. No method calls back into the core. Not thread-safe.
 */
public final class GroupLiveness {
    /** A client counts as waiting for this many silence timeouts after its request. */
    private static final int CLIENT_TIMEOUTS = 10;

    private static final long NEVER = Long.MIN_VALUE / 2;

    /** The liveness session through which a quiescent leader follows one peer. */
    public final class Link {
        private final LeaderSession session;

        private Link(LeaderSession session) {
            this.session = session;
            session.members.add(GroupLiveness.this);
        }

        public ReplicaId peer() {
            return session.route.peer();
        }

        /** Whether the peer's broker does not respond. */
        public boolean isSilent() {
            return session.isSilent();
        }

        /** Whether the peer has restarted, has dropped the liveness session, or was absent and is back. */
        public boolean isEnded() {
            return session.isEnded();
        }

        /** The tick of the peer's last response; negative if there is none. */
        public long contactTick() {
            return session.id == LeaderSession.WATCH ? NEVER : session.heardTick() - originTick;
        }

        /** The send tick of the last ping that the peer accepted as a heartbeat; negative if there is none. */
        public long renewedTick() {
            return session.renewedTick() - originTick;
        }
    }

    private final PeerLiveness liveness;
    private final RaftGroupId group;
    private final ReplicaId self;
    private final LivenessTimeouts timeouts;
    private final Runnable onPermit;
    private long originTick;
    private boolean mayQuiesce;
    private boolean isPaced;
    private long clientTick = NEVER;
    private boolean hasWaitingRequests;

    private List<Link> links = List.of();

    /** The peers that may be quiescent under this leader in {@link #term}. */
    private List<ReplicaId> invited = List.of();

    private @Nullable FollowerSession session;
    private Priority priority = Priority.NORMAL;
    private int term;

    // Owned by the pacer.
    @Nullable
    Priority queuedAs;

    boolean hasPermit;

    /** @param onPermit steps the core's permit input; called from {@link PeerLiveness#onTick} */
    public GroupLiveness(
            PeerLiveness liveness, RaftGroupId group, ReplicaId self, LivenessTimeouts timeouts, Runnable onPermit) {
        this.liveness = liveness;
        this.group = group;
        this.self = self;
        this.timeouts = timeouts;
        this.onPermit = onPermit;
    }

    /** Returns the liveness of a replica without a host, which never quiesces as leader. */
    public static GroupLiveness standalone(ReplicaId self, LivenessTimeouts timeouts) {
        return new GroupLiveness(new PeerLiveness(0, (_, _) -> {}), RaftGroupId.METADATA, self, timeouts, () -> {});
    }

    // ---- for the host -------------------------------------------------------------------------------------------

    /**
     * Call before the core's first tick.
     *
     * @param quiesces whether the group may quiesce
     * @param paced whether a group that may quiesce waits for a permit to campaign or wake
     */
    public void start(boolean quiesces, boolean paced) {
        originTick = liveness.tick();
        mayQuiesce = quiesces;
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
        liveness.pacer().dequeue(this);
        releasePermit();
    }

    public boolean mayQuiesce() {
        return mayQuiesce && liveness.isEnabled();
    }

    // ---- pacing -------------------------------------------------------------------------------------------------

    public boolean isPaced() {
        return isPaced;
    }

    /** Records a client's request, which moves the group to the front of the queue. */
    public void onClientWaiting() {
        clientTick = liveness.tick();
        if (queuedAs != null) {
            requestPermit(Priority.CLIENTS);
        }
    }

    /** While set, a client counts as waiting however old its request is. */
    public void setHasWaitingRequests(boolean now) {
        hasWaitingRequests = now;
    }

    /** The clients that waited for an election say nothing about who will wait for the next one. */
    public void onElected() {
        clientTick = NEVER;
    }

    /** Always true for a group that is not paced. */
    public boolean hasWaitingClients() {
        return !isPaced
                || hasWaitingRequests
                || liveness.tick() - clientTick < (long) CLIENT_TIMEOUTS * timeouts.silenceTicks();
    }

    /** Whether the replica may campaign now. If not, it is queued for a permit. */
    public boolean tryAcquirePermit(Priority wanted) {
        if (tryAcquireSparePermit()) {
            return true;
        }
        requestPermit(wanted);
        return false;
    }

    /** Like {@link #tryAcquirePermit}, but never queues the replica. */
    public boolean tryAcquireSparePermit() {
        if (!mayQuiesce() || !isPaced || hasPermit) {
            return true;
        }
        if (liveness.pacer().hasRoom()) {
            acquirePermit();
            return true;
        }
        return false;
    }

    /** Takes a permit at once, beyond the limit if necessary, which holds back the queued groups. */
    public void acquirePermit() {
        if (mayQuiesce() && isPaced) {
            liveness.pacer().begin(this, liveness.tick());
        }
    }

    public void releasePermit() {
        if (hasPermit) {
            liveness.pacer().end(this);
        }
    }

    void requestPermit() {
        requestPermit(session == null ? Priority.NORMAL : priority);
    }

    private void requestPermit(Priority wanted) {
        Priority paced = hasWaitingClients() ? Priority.CLIENTS : wanted;
        liveness.pacer().enqueue(this, isPaced ? paced : Priority.IMMEDIATE);
    }

    void onPermit() {
        onPermit.run();
    }

    // ---- as leader ----------------------------------------------------------------------------------------------

    /** Identifies this event loop and process to followers. */
    public long endpoint() {
        return liveness.endpoint();
    }

    /** Records that the peer was asked to quiesce, and must be woken when this leadership ends. */
    public void onInvited(ReplicaId peer, int leaderTerm) {
        term = leaderTerm;
        if (!invited.contains(peer)) {
            invited = with(invited, peer);
        }
    }

    /** Counts on the liveness session that the peer has joined. */
    public void link(ReplicaId peer, long sessionId) {
        link(liveness.leaderSession(route(peer), sessionId, timeouts));
    }

    /**
     * Starts probing the peer's broker if necessary, and returns whether it has not responded for a silence timeout.
     */
    public boolean isAbsent(ReplicaId peer) {
        return liveness.leaderSession(route(peer), LeaderSession.WATCH, timeouts)
                .isSilent();
    }

    /** Requests a permit once the broker of an {@link #isAbsent absent} peer responds. */
    public void watch(ReplicaId peer) {
        link(peer, LeaderSession.WATCH);
    }

    private void link(LeaderSession target) {
        List<Link> others = new ArrayList<>(links);
        Link previous = linkTo(target.route.peer());
        if (previous != null) {
            previous.session.members.remove(this);
            others.remove(previous);
        }
        links = with(others, new Link(target));
    }

    public @Nullable Link linkTo(ReplicaId peer) {
        for (int i = 0; i < links.size(); i++) {
            if (links.get(i).peer().equals(peer)) {
                return links.get(i);
            }
        }
        return null;
    }

    public void unlinkAll() {
        links.forEach(link -> link.session.members.remove(this));
        links = List.of();
    }

    /** Wakes the followers after the end of this leadership, since the pings of other groups would keep them asleep. */
    public void releaseFollowers() {
        unlinkAll();
        invited.forEach(peer -> liveness.release(route(peer), term));
        invited = List.of();
    }

    // ---- as follower --------------------------------------------------------------------------------------------

    /**
     * Accepts the pings of the leader's event loop as heartbeats from now on.
     *
     * @param permitPriority applies if the liveness session lapses
     */
    public void join(ReplicaId leader, long leaderEndpoint, int leaderTerm, Priority permitPriority) {
        // A term has one leader and one process, so a member never changes its session.
        FollowerSession joined = session == null
                ? liveness.followerSession(new FollowerSession.Key(leader, leaderEndpoint), timeouts)
                : session;
        joined.members.add(this);
        joined.onLeaderContact();
        session = joined;
        term = leaderTerm;
        priority = permitPriority;
    }

    /** Whether this replica is a quiescent follower. The following methods require it. */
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

    /** Wakes the leader, but stays in the liveness session. */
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
        session().members.remove(this);
        session = null;
    }

    private void notifyLeader(FollowerSession current, boolean blocksRenewal) {
        current.withdrawals.add(route(current.key.leader()), term, blocksRenewal, !current.isLapsed());
    }

    private FollowerSession session() {
        return Objects.requireNonNull(session, "the replica is not a quiescent follower");
    }

    private Route route(ReplicaId peer) {
        return new Route(group, self, peer);
    }

    /** Immutable lists of one or two elements are the smallest, which matters with tens of thousands of groups. */
    private static <T> List<T> with(List<T> list, T added) {
        List<T> longer = new ArrayList<>(list);
        longer.add(added);
        return List.copyOf(longer);
    }
}
