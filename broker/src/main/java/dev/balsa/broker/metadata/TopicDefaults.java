package dev.balsa.broker.metadata;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Default values of topic options.
 *
 * @param segmentBytes the broker's {@code segment.bytes}; the other defaults are fixed
 */
public record TopicDefaults(long segmentBytes) {
    private static final long WEEK_MS = 7L * 24 * 60 * 60 * 1000;
    private static final long UNLIMITED = -1;

    /** @param configs the topic's validated configuration */
    public long valueOf(TopicOption option, Map<String, String> configs) {
        String text = configs.get(option.key());
        return text == null ? valueOf(option) : option.parse(text);
    }

    /** Returns the defaults of the options that the topic does not set. */
    public SortedMap<String, String> defaultsFor(Map<String, String> configs) {
        SortedMap<String, String> unset = new TreeMap<>();
        for (TopicOption option : TopicOption.values()) {
            if (!configs.containsKey(option.key())) {
                unset.put(option.key(), Long.toString(valueOf(option)));
            }
        }
        return unset;
    }

    private long valueOf(TopicOption option) {
        return switch (option) {
            case RETENTION_MS, SEGMENT_MS -> WEEK_MS;
            case RETENTION_BYTES -> UNLIMITED;
            case SEGMENT_BYTES -> segmentBytes;
        };
    }
}
