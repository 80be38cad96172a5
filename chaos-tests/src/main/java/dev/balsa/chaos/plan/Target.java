package dev.balsa.chaos.plan;

import java.util.List;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/**
 * The target of a fault. Roles are resolved when the fault starts. {@code pick} selects deterministically: candidates
 * are sorted by id and taken from index {@code pick} modulo their count.
 */
public sealed interface Target {
    /** The broker that currently has a role, which only the cluster knows. */
    sealed interface Role extends Target {}

    /** @param partition {@code topic-number} */
    record Leader(String partition) implements Role {}

    record Follower(String partition, int pick) implements Role {}

    record ControllerLeader() implements Role {}

    record Coordinator(String group) implements Role {}

    record TransactionCoordinator(String transactionalId) implements Role {}

    record Broker(int id) implements Target {}

    record One(int pick) implements Target {}

    /** The largest tolerable failure: f of 2f+1 brokers. */
    record Minority(int pick) implements Target {}

    /** The smallest majority: f+1 of 2f+1 brokers. */
    record Majority(int pick) implements Target {}

    record All() implements Target {}

    /** A client of the workload instead of a broker. */
    record Client(int pick) implements Target {}

    /**
     * Returns the ids of the target's brokers; none for a client.
     *
     * @param brokers all broker ids, in ascending order
     * @param holder returns the id of the broker that has a role
     */
    default List<Integer> resolve(List<Integer> brokers, ToIntFunction<Role> holder) {
        int tolerated = (brokers.size() - 1) / 2;
        return switch (this) {
            case Role role -> List.of(holder.applyAsInt(role));
            case Broker(int id) -> List.of(id);
            case One(int pick) -> some(brokers, pick, 1);
            case Minority(int pick) -> some(brokers, pick, Math.max(1, tolerated));
            case Majority(int pick) -> some(brokers, pick, tolerated + 1);
            case All _ -> brokers;
            case Client _ -> List.of();
        };
    }

    private static List<Integer> some(List<Integer> brokers, int pick, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> brokers.get((pick + i) % brokers.size()))
                .toList();
    }
}
