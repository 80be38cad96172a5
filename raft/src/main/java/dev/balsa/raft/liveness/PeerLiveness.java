package dev.balsa.raft.liveness;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * The liveness sessions of one event loop with the event loops of its peers. Its work depends on the number of peers,
 * not of groups. Not thread-safe.
 *
 * <p>For each tick, the host calls {@link #advance}, ticks its groups and then calls {@link #onTick}.
 */
public final class PeerLiveness {
    private static final int GRACE_TICKS_PER_PAUSE = 4;
    private static final int MAX_GRACE_TICKS = 40;

    /** The grace period shrinks by one tick in this many. */
    private static final int GRACE_DECAY_TICKS = 10;

    private record SessionId(ReplicaId peer, long id) {}

    private final long endpoint;
    private final BiConsumer<Route, RaftMessage> transport;
    private final Pacer pacer;
    private final Map<SessionId, LeaderSession> leading = new LinkedHashMap<>();
    private final Map<FollowerSession.Key, FollowerSession> following = new LinkedHashMap<>();
    private final Map<SessionId, FollowerSession> followingById = new HashMap<>();

    /** By follower, the groups whose leader has stepped down here while that follower may be in a session. */
    private final Map<ReplicaId, WakeNotices> releases = new HashMap<>();

    private long tick;
    private long lastId;
    private long alignedTick = -1;
    private int graceTicks;

    /**
     * @param endpoint random, so that no other event loop or process uses it or the ids that follow it
     * @param maxPermits groups that may hold an election or invite a returning follower at a time, at least 1
     * @param transport sends a message without calling back; may lose, duplicate and reorder messages
     */
    public PeerLiveness(long endpoint, int maxPermits, BiConsumer<Route, RaftMessage> transport) {
        this.endpoint = endpoint;
        this.lastId = endpoint;
        this.transport = transport;
        this.pacer = new Pacer(maxPermits);
    }

    /**
     * Records that the event loop did not run for several ticks. What pauses it again and again, such as a busy host or
     * a CPU limit, probably pauses its peers too, so it gives them more time. This is the local health awareness of
     * Lifeguard (Dadgar, Phillips and Currey, 2018).
     */
    public void onPause() {
        graceTicks = Math.min(graceTicks + GRACE_TICKS_PER_PAUSE, MAX_GRACE_TICKS);
    }

    /** Advances the time without calling any group. */
    public void advance() {
        tick++;
        if (graceTicks > 0 && tick % GRACE_DECAY_TICKS == 0) {
            graceTicks--;
        }
    }

    /** Sends pings, detects silence and gives waiting groups their permits. */
    public void onTick() {
        leading.values().removeIf(LeaderSession::isUnused);
        leading.values().forEach(LeaderSession::onTick);
        following.values().forEach(FollowerSession::onTick);
        // Pending withdrawals may go too: the peer ends a session that is unknown here, and wakes all of its groups.
        following.values().removeIf(session -> {
            boolean isOver = session.isLapsed() && session.members.isEmpty();
            if (isOver) {
                followingById.remove(new SessionId(session.key.leader(), session.id));
            }
            return isOver;
        });
        pacer.onTick(tick);
    }

    /** The next tick at which {@link #onTick} has work unless an event occurs, or {@link Long#MAX_VALUE}. */
    public long dueTick() {
        long dueTick = pacer.isIdle() ? Long.MAX_VALUE : tick + 1;
        for (LeaderSession session : leading.values()) {
            dueTick = Math.min(dueTick, session.dueTick());
        }
        for (FollowerSession session : following.values()) {
            dueTick = Math.min(dueTick, session.dueTick());
        }
        return dueTick;
    }

    /** Keeps up the rate of pings while the ticks lag the clock. A lease still counts from the start of the tick. */
    public void repeatPings() {
        leading.values().forEach(LeaderSession::ping);
    }

    /**
     * Handles any message from a peer.
     *
     * @return false if the message is for the group, which must process it before the host sends anything else
     */
    public boolean onMessage(Route route, RaftMessage.Liveness message) {
        switch (message) {
            case RaftMessage.Ping ping -> onPing(route, ping);
            case RaftMessage.Pong pong -> onPong(route.peer(), pong);
            case RaftMessage.WakeAck ack -> onWakeAck(route, ack.id());
            case RaftMessage.Wake wake -> {
                if (wake.id() != RaftMessage.Wake.NO_ACK) {
                    send(route, new RaftMessage.WakeAck(wake.id()));
                }
                return false;
            }
            case RaftMessage.JoinSession _, RaftMessage.JoinSessionResponse _ -> {
                return false;
            }
        }
        return true;
    }

    /** The connection to this broker was refused or reset, so it is probably down. */
    public void onConnectionRefused(int brokerId) {
        for (FollowerSession session : following.values()) {
            if (session.key.leader().brokerId() == brokerId) {
                session.onConnectionRefused();
            }
        }
    }

    private void onPing(Route route, RaftMessage.Ping ping) {
        FollowerSession session = followingById.get(new SessionId(route.peer(), ping.session()));
        RaftMessage.SessionState state = session == null ? RaftMessage.SessionState.UNKNOWN : session.onPing(ping);
        send(route, new RaftMessage.Pong(ping.session(), ping.tick(), state));
        if (route.peer().brokerId() < route.self().brokerId() && alignedTick != tick) {
            // The ping then shares a frame with the response, and the thread wakes once per interval.
            alignedTick = tick;
            leading.values().forEach(LeaderSession::align);
        }
    }

    private void onPong(ReplicaId peer, RaftMessage.Pong pong) {
        SessionId id = new SessionId(peer, pong.session());
        LeaderSession session = leading.get(id);
        if (session != null) {
            session.onPong(pong);
            if (session.isEnded()) {
                leading.remove(id);
            }
        }
        // Without pings the peer's sessions lapse, which wakes its followers as well.
        WakeNotices notices = releases.get(peer);
        if (notices != null) {
            notices.resend();
        }
    }

    private void onWakeAck(Route route, long id) {
        WakeNotices notices = releases.get(route.peer());
        if (notices != null) {
            notices.onAcknowledged(route.group(), id);
        }
        for (FollowerSession session : following.values()) {
            if (session.key.leader().equals(route.peer())) {
                session.withdrawals.onAcknowledged(route.group(), id);
            }
        }
    }

    // ---- for the sessions and groups ----------------------------------------------------------------------------

    /** A replica that stopped could not vote, so its departure did not block renewals. Its successor can. */
    void onGroupStarted(RaftGroupId group) {
        following.values().forEach(session -> session.withdrawals.escalate(group));
    }

    LeaderSession leaderSession(Route route, long id, LivenessTimeouts timeouts) {
        LeaderSession session = leading.computeIfAbsent(
                new SessionId(route.peer(), id), _ -> new LeaderSession(this, route, id, timeouts));
        session.onUsed(timeouts);
        return session;
    }

    FollowerSession followerSession(FollowerSession.Key key, LivenessTimeouts timeouts) {
        return following.computeIfAbsent(key, _ -> {
            FollowerSession session = new FollowerSession(this, key, timeouts.lapseTicks());
            followingById.put(new SessionId(key.leader(), session.id), session);
            return session;
        });
    }

    void release(Route route, int term, long round) {
        releases.computeIfAbsent(route.peer(), _ -> new WakeNotices(this)).add(route, term, round, false, true);
    }

    void send(Route route, RaftMessage message) {
        transport.accept(route, message);
    }

    /** Never 0, which has a meaning of its own for liveness sessions and notices. */
    long nextId() {
        lastId += lastId == -1 ? 2 : 1;
        return lastId;
    }

    long endpoint() {
        return endpoint;
    }

    long tick() {
        return tick;
    }

    int graceTicks() {
        return graceTicks;
    }

    Pacer pacer() {
        return pacer;
    }
}
