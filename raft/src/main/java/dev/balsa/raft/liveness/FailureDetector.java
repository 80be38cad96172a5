package dev.balsa.raft.liveness;

/**
 * Decides when one end of a liveness session gives up on the other. It affects only how soon a failure is noticed, and
 * never a lease.
 */
final class FailureDetector {
    /** Other traffic stands in for pings for this many timeouts at most, since only pings renew the leases. */
    private static final int MAX_TIMEOUTS_WITHOUT_PING = 5;

    private final PeerLiveness liveness;
    private final int timeoutTicks;
    private long pingTick;
    private long trafficTick;

    FailureDetector(PeerLiveness liveness, int timeoutTicks) {
        this.liveness = liveness;
        this.timeoutTicks = timeoutTicks;
        this.pingTick = liveness.tick();
    }

    /** Records a ping or its response. */
    void onPing() {
        pingTick = liveness.tick();
    }

    /** Records a message of any group in the session. On a saturated link, it may get through while a ping does not. */
    void onTraffic() {
        trafficTick = liveness.tick();
    }

    long pingTick() {
        return pingTick;
    }

    long deadlineTick() {
        long heardTick = Math.clamp(trafficTick, pingTick, pingTick + (MAX_TIMEOUTS_WITHOUT_PING - 1L) * timeoutTicks);
        return heardTick + timeoutTicks + liveness.graceTicks();
    }

    boolean hasExpired() {
        return liveness.tick() >= deadlineTick();
    }
}
