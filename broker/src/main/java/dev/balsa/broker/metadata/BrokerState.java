package dev.balsa.broker.metadata;

/** The role that the operator has given a registered broker. The names are part of the public API. */
public enum BrokerState {
    ACTIVE,
    /** Keeps its replicas, but hands over its leaderships. */
    DRAINED,
    /** Hands over its leaderships and replicas, and is then unregistered. */
    DECOMMISSIONING
}
