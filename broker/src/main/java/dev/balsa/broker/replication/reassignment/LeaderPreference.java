package dev.balsa.broker.replication.reassignment;

import dev.balsa.broker.metadata.MetadataImage;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * The rules for choosing a group's leader among its voters.
 *
 * @param drained ids of the brokers that should not lead
 * @param delay how long the preferred leader must be healthy before it takes over; empty to leave leadership where it
 *     is
 */
public record LeaderPreference(Set<Integer> drained, Optional<Duration> delay) {

    public static final LeaderPreference NONE = new LeaderPreference(Set.of(), Optional.empty());

    static LeaderPreference of(MetadataImage image, Optional<Duration> delay) {
        return new LeaderPreference(image.membership().states().keySet(), delay);
    }
}
