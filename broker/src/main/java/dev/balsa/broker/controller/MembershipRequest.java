package dev.balsa.broker.controller;

import java.util.OptionalLong;

/**
 * An operator's request to change the cluster's membership. A throttle is in bytes per second: 0 for none, empty
 * to keep the current one.
 */
public sealed interface MembershipRequest {

    /** Changes nothing. */
    record Describe() implements MembershipRequest {}

    /** @param force also if stopping the broker would cost a quorum */
    record Drain(int brokerId, boolean force) implements MembershipRequest {}

    /** Ends a drain or a decommission. */
    record Undrain(int brokerId) implements MembershipRequest {}

    /** @param force also if the broker is down and had reported a divergence */
    record Decommission(int brokerId, OptionalLong throttle, boolean force) implements MembershipRequest {
        public Decommission(int brokerId, OptionalLong throttle) {
            this(brokerId, throttle, false);
        }
    }

    record AddController(int brokerId) implements MembershipRequest {}

    record RemoveController(int brokerId) implements MembershipRequest {}

    record Rebalance(OptionalLong throttle) implements MembershipRequest {}

    record ChangeReplicationFactor(String topic, int replicationFactor, OptionalLong throttle)
            implements MembershipRequest {}

    record CancelMoves() implements MembershipRequest {}
}
