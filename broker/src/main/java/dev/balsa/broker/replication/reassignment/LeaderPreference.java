package dev.balsa.broker.replication.reassignment;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;

/**
 * The rules for choosing a group's leader among its voters.
 *
 * @param drained ids of the brokers that should not lead
 * @param delay how long the preferred leader must be healthy before it takes over; empty to leave leadership where it
 *     is
 * @param faster ids of the brokers that are measurably faster than this one; empty unless this one is slow
 * @param hasCapacity tests whether a broker keeps up with its work; false until it has been asked for a second or two
 */
public record LeaderPreference(
        Set<Integer> drained, Optional<Duration> delay, Set<Integer> faster, IntPredicate hasCapacity) {
    public static final LeaderPreference NONE = new LeaderPreference(Set.of(), Optional.empty(), Set.of(), _ -> false);
}
