package dev.balsa.client;

/** The source of a record's timestamp, chosen by the topic option {@code message.timestamp.type} (KIP-32). */
public enum TimestampType {
    /** The record has no timestamp. */
    NO_TIMESTAMP_TYPE("NoTimestampType"),
    /** The producer set the timestamp. */
    CREATE_TIME("CreateTime"),
    /** The leader set the timestamp when it appended the record. */
    LOG_APPEND_TIME("LogAppendTime");

    private final String label;

    TimestampType(String label) {
        this.label = label;
    }

    /** Returns the name used in configurations. */
    @Override
    public String toString() {
        return label;
    }
}
