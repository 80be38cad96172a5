package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Supplier;

/**
 * Tracks broker heartbeats on the active controller. This state is not replicated, so a broker failure costs no log
 * write. Thread-safe.
 */
public final class BrokerLiveness implements LiveBrokers {
    private final ConcurrentMap<Integer, Long> lastHeartbeatNanos = new ConcurrentHashMap<>();
    private final ConcurrentMap<Integer, BrokerCapacity> capacities = new ConcurrentHashMap<>();
    private final Set<Integer> withoutDivergence = ConcurrentHashMap.newKeySet();
    private final Supplier<BrokerCapacity> ownCapacity;
    private final MonotonicClock clock;
    private final long timeoutNanos;
    private volatile long leadingSinceNanos;

    /**
     * @param timeoutNanos a broker without a heartbeat for this long is considered down
     * @param ownCapacity assumed for brokers that have not reported theirs to this node
     */
    public BrokerLiveness(MonotonicClock clock, long timeoutNanos, Supplier<BrokerCapacity> ownCapacity) {
        this.ownCapacity = ownCapacity;
        this.clock = clock;
        this.timeoutNanos = timeoutNanos;
        this.leadingSinceNanos = clock.nanos() - timeoutNanos;
    }

    /**
     * Starts a grace period in which all brokers count as alive, since a new controller has received no heartbeats yet.
     */
    void onBecomeLeader() {
        lastHeartbeatNanos.clear();
        withoutDivergence.clear();
        leadingSinceNanos = clock.nanos();
    }

    public void onHeartbeat(int brokerId) {
        lastHeartbeatNanos.put(brokerId, clock.nanos());
    }

    public void onCapacityReported(int brokerId, BrokerCapacity capacity) {
        capacities.put(brokerId, capacity);
    }

    /** @param mayHaveDivergence true if the broker reports a divergence, or has yet to report on a new start */
    public void onDivergenceReported(int brokerId, boolean mayHaveDivergence) {
        if (mayHaveDivergence) {
            withoutDivergence.remove(brokerId);
        } else {
            withoutDivergence.add(brokerId);
        }
    }

    @Override
    public boolean mayHaveDivergence(int brokerId) {
        return isAlive(brokerId) && !withoutDivergence.contains(brokerId);
    }

    @Override
    public BrokerCapacity capacity(int brokerId) {
        return capacities.getOrDefault(brokerId, ownCapacity.get());
    }

    @Override
    public boolean isAlive(int brokerId) {
        long sinceNanos = lastHeartbeatNanos.getOrDefault(brokerId, leadingSinceNanos);
        return clock.nanos() - sinceNanos < timeoutNanos;
    }

    @Override
    public boolean isInGracePeriod() {
        return clock.nanos() - leadingSinceNanos < timeoutNanos;
    }
}
