package dev.balsa.broker.coordinator.group.state;

import java.util.List;

/**
 * An entry in a group's rebalance history.
 *
 * @param epoch the resulting group epoch
 * @param completedAtMs {@link #OPEN} until the last partition is transferred, or permanently if another rebalance
 *     superseded it
 * @param events at most {@link #MAX_EVENTS}; {@code moreEvents} counts the rest
 * @param moved the number of partitions that changed owner
 */
public record Rebalance(
        long epoch,
        long startedAtMs,
        long completedAtMs,
        List<GroupEvent> events,
        int moreEvents,
        int members,
        int partitions,
        int moved) {
    public static final long OPEN = -1;
    public static final int MAX_EVENTS = 16;

    public Rebalance {
        events = List.copyOf(events);
    }

    Rebalance completed(long atMs) {
        return new Rebalance(epoch, startedAtMs, atMs, events, moreEvents, members, partitions, moved);
    }

    Rebalance withOutcome(int assigned, int changedOwner) {
        return new Rebalance(epoch, startedAtMs, completedAtMs, events, moreEvents, members, assigned, changedOwner);
    }
}
