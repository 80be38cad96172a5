package dev.balsa.broker.replication.reassignment;

import dev.balsa.broker.metadata.MetadataImage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * The brokers whose load allows them to take leaderships from this one. Leaders read it on their event loops, and one
 * other thread updates it. Thread-safe and non-blocking.
 */
public final class Successors {
    private final Set<Integer> wanted = new ConcurrentSkipListSet<>();
    private volatile Set<Integer> faster = Set.of();
    private volatile Set<Integer> withCapacity = Set.of();

    /** Returns the brokers that leaders have asked about since the last call. Only their load needs to be known. */
    public List<Integer> takeWanted() {
        List<Integer> taken = List.copyOf(wanted);
        taken.forEach(wanted::remove);
        return taken;
    }

    /**
     * @param faster see {@link LeaderPreference#faster}
     * @param withCapacity the brokers that have recently reported that they keep up with their work
     * @return whether there is a new faster broker, for which quiescent leaders have to wake up
     */
    public boolean update(Set<Integer> faster, Set<Integer> withCapacity) {
        boolean hasNew = !this.faster.containsAll(faster);
        this.faster = faster;
        this.withCapacity = withCapacity;
        return hasNew;
    }

    LeaderPreference preference(MetadataImage image, Optional<Duration> delay) {
        return new LeaderPreference(image.membership().states().keySet(), delay, faster, this::hasCapacity);
    }

    private boolean hasCapacity(int brokerId) {
        wanted.add(brokerId);
        return withCapacity.contains(brokerId);
    }
}
