package dev.balsa.broker.coordinator.group.state;

/**
 * The additional state of a group that uses Kafka's classic protocol, in which one member computes the assignment.
 *
 * @param protocolType the kind of application, such as {@code consumer} or {@code connect}
 * @param generation the group epoch at which the last join phase ended
 * @param leaderId the member that computes the assignment of this generation; empty before the first
 */
public record ClassicGroup(String protocolType, Phase phase, long generation, String leaderId) {
    /** The protocol type whose subscriptions and assignments have a known format. */
    public static final String CONSUMER = "consumer";

    /** The assignor with which the consumers of every client library rebalance incrementally (KIP-429). */
    public static final String COOPERATIVE_ASSIGNOR = "cooperative-sticky";

    public enum Phase {
        /** Waiting for all members to join again. */
        PREPARING,
        /** Waiting for the leader's assignment. */
        COMPLETING,
        /** Also the phase of a group without members. */
        STABLE
    }

    public boolean isConsumer() {
        return protocolType.equals(CONSUMER);
    }

    ClassicGroup in(Phase next) {
        return new ClassicGroup(protocolType, next, generation, leaderId);
    }
}
