package dev.balsa.raft.liveness;

import dev.balsa.raft.message.RaftMessage;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The leader end of a liveness session: pings one event loop of a peer on behalf of the leaders that count on it.
 * The session {@link #WATCH} instead waits for the first response of a broker that may be down.
 */
final class LeaderSession {
    static final long WATCH = 0;

    /** An unused watch is kept for this many silence timeouts, so that groups need not each wait for a new one. */
    private static final int WATCH_RETENTION = 10;

    /** Alignment moves a ping by a tick either way, which is too much for shorter intervals. */
    private static final int MIN_ALIGNED_PING_TICKS = 4;

    final Route route;
    final long id;

    /** The tick of the last response to the entries of any member. */
    long replicationTick;

    private final Set<Link> members = new LinkedHashSet<>();

    /** The members whose commit notice the peer has not acknowledged. */
    private final Set<Link> notices = new LinkedHashSet<>();

    private final FailureDetector detector;
    private final PeerLiveness liveness;
    private final LivenessTimeouts timeouts;
    private final long createdTick;
    private int pingTicks;
    private long pingedTick = -1;

    /** Whether a ping of another broker triggered the last ping. */
    private boolean isAligned;

    private long usedTick;
    private long respondedPingTick = -1;
    private long renewedTick = -1;
    private boolean isSilent;
    private boolean isEnded;

    LeaderSession(PeerLiveness liveness, Route route, long id, LivenessTimeouts timeouts) {
        this.liveness = liveness;
        this.route = route;
        this.id = id;
        this.timeouts = timeouts;
        this.createdTick = liveness.tick();
        this.detector = new FailureDetector(liveness, timeouts.silenceTicks());
    }

    void add(Link member) {
        members.add(member);
    }

    void remove(Link member) {
        members.remove(member);
        notices.remove(member);
    }

    void queueNotice(Link member) {
        member.noticeTick = liveness.tick();
        notices.add(member);
    }

    void onTraffic() {
        detector.onTraffic();
    }

    private void requestPermits() {
        members.forEach(member -> member.group.requestPermit());
    }

    /** The slowest rate applies: a group's faster heartbeats only serve its observers. */
    void onUsed(LivenessTimeouts wanted) {
        usedTick = liveness.tick();
        pingTicks = Math.max(pingTicks, wanted.pingTicks());
    }

    /** The next tick that sends a ping or detects silence. */
    long dueTick() {
        long pingTick = isAligned ? pingedTick + pingTicks + 1 : (liveness.tick() / pingTicks + 1) * pingTicks;
        return isSilent ? pingTick : Math.min(pingTick, detector.deadlineTick());
    }

    boolean isUnused() {
        return members.isEmpty()
                && (id != WATCH || liveness.tick() - usedTick > (long) WATCH_RETENTION * timeouts.silenceTicks());
    }

    void onTick() {
        long tick = liveness.tick();
        if (!members.isEmpty()) {
            usedTick = tick;
        }
        if (!isSilent && detector.hasExpired()) {
            isSilent = true;
            requestPermits();
        }
        if (isAligned ? tick - pingedTick > pingTicks : tick % pingTicks == 0) {
            isAligned = false;
            ping();
        }
    }

    /** Pings now instead of at its own time. The timer takes over one tick after the next call is expected. */
    void align() {
        if (pingTicks >= MIN_ALIGNED_PING_TICKS && liveness.tick() - pingedTick >= (isAligned ? pingTicks - 1 : 0)) {
            isAligned = true;
            ping();
        }
    }

    void ping() {
        pingedTick = liveness.tick();
        List<RaftMessage.CommitNotice> commits = isSilent || notices.isEmpty()
                ? List.of()
                : notices.stream().map(Link::notice).toList();
        // Leaders that hear no responses cannot commit, so they must not keep their followers asleep.
        liveness.send(route, new RaftMessage.Ping(id, liveness.tick(), isSilent, commits));
    }

    void onPong(RaftMessage.Pong pong) {
        if (pong.tick() < createdTick || pong.tick() <= respondedPingTick || pong.tick() > liveness.tick()) {
            return;
        }
        respondedPingTick = pong.tick();
        if (pong.state() == RaftMessage.SessionState.UNKNOWN) {
            isEnded = true;
            requestPermits();
            return;
        }
        // Traffic or the grace period may have kept the session alive, while its leaders saw the peer as unresponsive.
        boolean wasLate = liveness.tick() - detector.pingTick() >= timeouts.silenceTicks();
        detector.onPing();
        if (pong.state() == RaftMessage.SessionState.RENEWED) {
            renewedTick = pong.tick();
            // A notice of the ping's own tick may have changed after the ping was sent.
            notices.removeIf(member -> member.noticeTick < pong.tick());
        }
        if (isSilent || wasLate) {
            isSilent = false;
            requestPermits();
        }
    }

    long heardTick() {
        return detector.pingTick();
    }

    /** The send tick of the latest ping that the peer renewed, or -1. */
    long renewedTick() {
        return renewedTick;
    }

    boolean isSilent() {
        return isSilent;
    }

    /** Whether the peer responded that it has no such session. An ended session is never resumed. */
    boolean isEnded() {
        return isEnded;
    }
}
