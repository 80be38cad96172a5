package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.BrokerCapacity;

/** The active controller's view of which brokers are alive. */
@FunctionalInterface
interface LiveBrokers {
    boolean isAlive(int brokerId);

    default BrokerCapacity capacity(int brokerId) {
        return BrokerCapacity.UNLIMITED;
    }

    /** Returns whether the broker runs and has not confirmed that it has no unresolved divergence. */
    default boolean mayHaveDivergence(int brokerId) {
        return false;
    }

    /** Returns whether the controller took over so recently that running brokers may not have contacted it yet. */
    default boolean isInGracePeriod() {
        return false;
    }
}
