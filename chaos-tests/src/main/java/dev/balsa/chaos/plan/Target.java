package dev.balsa.chaos.plan;

/**
 * The target of a fault. Roles are resolved when the fault starts. {@code pick} selects deterministically: candidates
 * are sorted by id and taken from index {@code pick} modulo their count.
 */
public sealed interface Target {
    /** @param partition {@code topic-number} */
    record Leader(String partition) implements Target {}

    record Follower(String partition, int pick) implements Target {}

    record ControllerLeader() implements Target {}

    record Coordinator(String group) implements Target {}

    record TransactionCoordinator(String transactionalId) implements Target {}

    record Broker(int id) implements Target {}

    record One(int pick) implements Target {}

    /** The largest tolerable failure: f of 2f+1 brokers. */
    record Minority(int pick) implements Target {}

    /** The smallest majority: f+1 of 2f+1 brokers. */
    record Majority(int pick) implements Target {}

    record All() implements Target {}

    /** A client of the workload instead of a broker. */
    record Client(int pick) implements Target {}
}
