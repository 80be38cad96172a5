package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import java.util.List;
import java.util.Optional;

/** Compares the racks of brokers. A broker without {@code broker.rack} is a rack of its own. */
public record Racks(MetadataImage image) {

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
    public int costOfMove(List<Integer> assignment, int from, int to) {
        return neighbors(to, assignment) - neighbors(to, List.of(from)) - neighbors(from, assignment);
    }

    /**
     * Returns a rack without which these voters have no majority. Empty for fewer than three voters, which do not
     * survive the loss of a single broker either.
     */
    public Optional<String> criticalRack(List<Integer> voters) {
        return voters.stream()
                .filter(id -> voters.size() > 2 && neighbors(id, voters) >= minority(voters.size()))
                .map(this::of)
                .findFirst();
    }

    /** Whether this many voters fit on the given brokers so that they have no {@link #criticalRack}. */
    public boolean canSpread(int voters, List<Integer> brokers) {
        int usable = 0;
        for (int i = 0; i < brokers.size(); i++) {
            usable += neighbors(brokers.get(i), brokers.subList(0, i)) < minority(voters) ? 1 : 0;
        }
        return usable >= voters;
    }

    /** Returns how many of this many voters can be lost. */
    static int minority(int voters) {
        return (voters - 1) / 2;
    }

    /** Returns an empty string if the broker has no rack, or is unknown. */
    public String of(int brokerId) {
        BrokerRegistration broker = image.broker(brokerId);
        return broker == null ? "" : broker.rack();
    }
}
