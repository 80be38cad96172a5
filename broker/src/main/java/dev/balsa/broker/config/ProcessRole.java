package dev.balsa.broker.config;

/** A value of {@code process.roles}. */
public enum ProcessRole {
    /** Votes in the metadata group. */
    CONTROLLER,
    /** Hosts partitions. */
    BROKER
}
