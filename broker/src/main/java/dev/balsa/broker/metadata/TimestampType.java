package dev.balsa.broker.metadata;

import java.util.Arrays;
import java.util.List;

/** The values of {@code message.timestamp.type} (KIP-32). */
public enum TimestampType {
    /** Records keep the producer's timestamps. */
    CREATE_TIME("CreateTime"),
    /** The leader's append time replaces them. */
    LOG_APPEND_TIME("LogAppendTime");

    private final String optionValue;

    TimestampType(String optionValue) {
        this.optionValue = optionValue;
    }

    static List<String> optionValues() {
        return Arrays.stream(values()).map(type -> type.optionValue).toList();
    }
}
