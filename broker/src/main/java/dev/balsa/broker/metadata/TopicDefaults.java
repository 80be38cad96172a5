package dev.balsa.broker.metadata;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Default values of topic options.
 *
 * @param segmentBytes the broker's {@code segment.bytes}
 * @param maxMessageBytes the broker's {@code message.max.bytes}; the other defaults are fixed
 */
public record TopicDefaults(long segmentBytes, int maxMessageBytes) {
    private static final long HOUR_MS = 60 * 60 * 1000;
    private static final long WEEK_MS = 7 * 24 * HOUR_MS;
    private static final long UNLIMITED = -1;

    /** @param configs the topic's validated configuration */
    public long valueOf(TopicOption option, Map<String, String> configs) {
        String text = configs.get(option.key());
        return text == null ? valueOf(option) : option.parse(text);
    }

    /** @param configs the topic's validated configuration */
    @SuppressWarnings("EnumOrdinal") // The option lists its choices in the order of the enum.
    public TimestampType timestampType(Map<String, String> configs) {
        return TimestampType.values()[(int) valueOf(TopicOption.MESSAGE_TIMESTAMP_TYPE, configs)];
    }

    /** @param configs the topic's validated configuration */
    public CleanupPolicy cleanupPolicy(Map<String, String> configs) {
        return CleanupPolicy.ofCode(valueOf(TopicOption.CLEANUP_POLICY, configs));
    }

    /** Returns the defaults of the options that the topic does not set. */
    public SortedMap<String, String> defaultsFor(Map<String, String> configs) {
        SortedMap<String, String> unset = new TreeMap<>();
        for (TopicOption option : TopicOption.values()) {
            if (!configs.containsKey(option.key())) {
                unset.put(option.key(), option.format(valueOf(option)));
            }
        }
        return unset;
    }

    @SuppressWarnings("EnumOrdinal") // The option lists its choices in the order of the enum.
    private long valueOf(TopicOption option) {
        return switch (option) {
            case RETENTION_MS, SEGMENT_MS -> WEEK_MS;
            case RETENTION_BYTES -> UNLIMITED;
            case SEGMENT_BYTES -> segmentBytes;
            case MAX_MESSAGE_BYTES -> maxMessageBytes;
            case MESSAGE_TIMESTAMP_TYPE -> TimestampType.CREATE_TIME.ordinal();
            case MESSAGE_TIMESTAMP_AFTER_MAX_MS -> HOUR_MS;
            case CLEANUP_POLICY -> CleanupPolicy.DEFAULT.code();
            case DELETE_RETENTION_MS -> 24 * HOUR_MS;
            case MIN_COMPACTION_LAG_MS -> 0;
            case MAX_COMPACTION_LAG_MS -> Long.MAX_VALUE;
            case MIN_CLEANABLE_DIRTY_RATIO -> TopicOption.RATIO_SCALE / 2;
        };
    }
}
