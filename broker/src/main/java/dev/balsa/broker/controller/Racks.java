package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import java.util.List;

/** Compares the racks of brokers. A broker without {@code broker.rack} is a rack of its own. */
record Racks(MetadataImage image) {

    /** Counts the other brokers of an assignment that are in the rack of {@code brokerId}. */
    int neighbors(int brokerId, List<Integer> assignment) {
        String rack = of(brokerId);
        int count = 0;
        for (int other : assignment) {
            if (other != brokerId && !rack.isEmpty() && rack.equals(of(other))) {
                count++;
            }
        }
        return count;
    }

    /**
     * Returns a negative value if replacing {@code from} by {@code to} spreads the assignment better, and a positive
     * one if worse.
     */
    int costOfMove(List<Integer> assignment, int from, int to) {
        return neighbors(to, assignment) - neighbors(to, List.of(from)) - neighbors(from, assignment);
    }

    String of(int brokerId) {
        BrokerRegistration broker = image.broker(brokerId);
        return broker == null ? "" : broker.rack();
    }
}
