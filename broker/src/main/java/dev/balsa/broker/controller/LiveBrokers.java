package dev.balsa.broker.controller;

/** Which brokers the controller's leader holds for alive. */
@FunctionalInterface
interface LiveBrokers {
    boolean isAlive(int brokerId);

    /** Returns whether the controller took over so recently that running brokers may not have contacted it yet. */
    default boolean isInGracePeriod() {
        return false;
    }
}
