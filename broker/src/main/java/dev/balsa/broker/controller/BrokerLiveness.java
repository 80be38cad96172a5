package dev.balsa.broker.controller;

import dev.balsa.broker.cluster.session.BrokerStats;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks broker heartbeats on the active controller. This state is not replicated, so a broker failure costs no log
 * write. Thread-safe.
 */
public final class BrokerLiveness implements LiveBrokers {
    /**
     * A broker's latest heartbeat.
     *
     * @param metadataVersion the metadata log index that the broker has applied
     */
    public record Contact(long nanos, BrokerStats stats, long metadataVersion) {}

    /** Placeholder for a broker that has registered but sent no heartbeat. */
    public static final BrokerStats NO_STATS = new BrokerStats(0, "", 0, 0);

    private final ConcurrentMap<Integer, Contact> contacts = new ConcurrentHashMap<>();
    private final MonotonicClock clock;
    private final long timeoutNanos;
    private volatile long leadingSinceNanos;

    /** @param timeoutNanos a broker without a heartbeat for this long is considered down */
    public BrokerLiveness(MonotonicClock clock, long timeoutNanos) {
        this.clock = clock;
        this.timeoutNanos = timeoutNanos;
        this.leadingSinceNanos = clock.nanos() - timeoutNanos;
    }

    /**
     * Starts a grace period in which all brokers count as alive, since a new controller has received no heartbeats yet.
     */
    void onBecomeLeader() {
        contacts.clear();
        leadingSinceNanos = clock.nanos();
    }

    public void onHeartbeat(int brokerId, BrokerStats stats, long metadataVersion) {
        contacts.put(brokerId, new Contact(clock.nanos(), stats, metadataVersion));
    }

    @Override
    public boolean isAlive(int brokerId) {
        Contact contact = contacts.get(brokerId);
        long sinceNanos = contact == null ? leadingSinceNanos : contact.nanos();
        return clock.nanos() - sinceNanos < timeoutNanos;
    }

    /** Returns the broker's last contact with this controller, or null. */
    public @Nullable Contact contact(int brokerId) {
        return contacts.get(brokerId);
    }

    /** Returns the broker's last reported statistics, or {@link #NO_STATS}. */
    public BrokerStats stats(int brokerId) {
        Contact contact = contacts.get(brokerId);
        return contact == null ? NO_STATS : contact.stats();
    }

    /** Returns the milliseconds since the broker's last contact, or -1 if there was none. */
    public long lastContactMs(int brokerId) {
        Contact contact = contacts.get(brokerId);
        return contact == null ? -1 : (clock.nanos() - contact.nanos()) / 1_000_000;
    }

    @Override
    public boolean isInGracePeriod() {
        return clock.nanos() - leadingSinceNanos < timeoutNanos;
    }
}
