package dev.balsa.broker.metadata;

/** The values of {@code message.timestamp.type} (KIP-32). */
public enum TimestampType {
    /** Records keep the producer's timestamps. */
    CREATE_TIME,
    /** The leader's append time replaces them. */
    LOG_APPEND_TIME
}
