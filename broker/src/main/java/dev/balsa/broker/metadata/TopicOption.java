package dev.balsa.broker.metadata;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A per-topic configuration option, with Kafka's name and meaning. Values are stored in the form of {@link #format}.
 */
public enum TopicOption {
    RETENTION_MS(
            "retention.ms",
            -1,
            Long.MAX_VALUE,
            "milliseconds, -1 for no limit",
            false,
            "Age, by append time, after which records are deleted."),
    RETENTION_BYTES(
            "retention.bytes",
            -1,
            Long.MAX_VALUE,
            "bytes of each partition, -1 for no limit",
            true,
            "Partition size above which the oldest segments are deleted."),
    SEGMENT_BYTES(
            "segment.bytes",
            1 << 20,
            Integer.MAX_VALUE,
            "bytes",
            true,
            "Size at which a segment is rolled. A lower retention.bytes rolls it at half of that, but at 1 MiB or more."),
    SEGMENT_MS(
            "segment.ms",
            1,
            Long.MAX_VALUE,
            "milliseconds",
            false,
            "Age of its oldest record at which a segment is rolled."),
    MAX_MESSAGE_BYTES(
            "max.message.bytes",
            0,
            8 << 20,
            "bytes",
            true,
            "Largest record batch, after compression; at most half of journal.file.bytes. Defaults to the broker's message.max.bytes."),
    MESSAGE_TIMESTAMP_TYPE(
            "message.timestamp.type",
            TimestampType.optionValues(),
            "Whether records keep the producer's timestamp or get the leader's append time."),
    MESSAGE_TIMESTAMP_AFTER_MAX_MS(
            "message.timestamp.after.max.ms",
            0,
            Long.MAX_VALUE,
            "milliseconds",
            false,
            "How far a CreateTime timestamp may be ahead of the cluster's time."),
    CLEANUP_POLICY(
            "cleanup.policy",
            CleanupPolicy.VALUES,
            "Whether retention deletes old records, and whether [compaction](../guides/compaction.md) removes superseded ones."),
    DELETE_RETENTION_MS(
            "delete.retention.ms",
            0,
            Long.MAX_VALUE,
            "milliseconds",
            false,
            "How long a tombstone stays after compaction has removed the values of its key."),
    MIN_COMPACTION_LAG_MS(
            "min.compaction.lag.ms",
            0,
            Long.MAX_VALUE,
            "milliseconds",
            false,
            "Age below which a record is not compacted."),
    MAX_COMPACTION_LAG_MS(
            "max.compaction.lag.ms",
            1,
            Long.MAX_VALUE,
            "milliseconds",
            false,
            "Age at which a record is compacted regardless of the dirty ratio, also on an idle partition."),
    MIN_CLEANABLE_DIRTY_RATIO(
            "min.cleanable.dirty.ratio",
            0,
            1,
            "",
            false,
            "Share of a partition's bytes that must be ready for compaction before it starts.");

    /** {@link #parse} multiplies a ratio by this number. */
    public static final long RATIO_SCALE = 1_000_000_000;

    private static final List<String> UNITS = List.of("KiB", "MiB", "GiB");

    private final String key;
    private final long min;
    private final long max;
    private final String unit;
    private final boolean isSize;
    private final String doc;

    @SuppressWarnings("ImmutableEnumChecker") // The lists are unmodifiable.
    private final List<String> choices;

    TopicOption(String key, long min, long max, String unit, boolean isSize, String doc) {
        this(key, min, max, unit, isSize, List.of(), doc);
    }

    TopicOption(String key, List<String> choices, String doc) {
        this(key, 0, choices.size() - 1, "", false, choices, doc);
    }

    TopicOption(String key, long min, long max, String unit, boolean isSize, List<String> choices, String doc) {
        this.choices = choices;
        this.doc = doc;
        this.key = key;
        this.min = min;
        this.max = max;
        this.unit = unit;
        this.isSize = isSize;
    }

    /** Returns the option name, such as {@code retention.ms}. */
    public String key() {
        return key;
    }

    /** Returns the description for users, in Markdown. */
    public String doc() {
        return doc;
    }

    public static Optional<TopicOption> of(String key) {
        return Arrays.stream(values()).filter(option -> option.key.equals(key)).findFirst();
    }

    public static List<String> keys() {
        return Arrays.stream(values()).map(TopicOption::key).toList();
    }

    /** Returns the canonical text of a result of {@link #parse}. */
    public String format(long value) {
        if (this == MIN_CLEANABLE_DIRTY_RATIO) {
            return BigDecimal.valueOf(value)
                    .divide(BigDecimal.valueOf(RATIO_SCALE))
                    .toPlainString();
        }
        return choices.isEmpty() ? Long.toString(value) : choices.get((int) value);
    }

    /** Describes the valid values. */
    public String range() {
        if (this == CLEANUP_POLICY) {
            return "delete, compact, both separated by a comma, or empty";
        }
        if (this == MIN_CLEANABLE_DIRTY_RATIO) {
            return "0 to 1";
        }
        if (!choices.isEmpty()) {
            return String.join(" or ", choices);
        }
        String numbers = max == Long.MAX_VALUE ? "at least " + min : min + " to " + max;
        return numbers + " " + unit + (isSize ? ", also as KiB, MiB or GiB" : "");
    }

    /**
     * @return the number, the position of a choice, or a ratio times {@link #RATIO_SCALE}
     * @throws IllegalArgumentException if the text is malformed or out of range
     */
    public long parse(String text) {
        String stripped = this == CLEANUP_POLICY ? CleanupPolicy.canonical(text) : text.strip();
        if (this == MIN_CLEANABLE_DIRTY_RATIO) {
            return parseRatio(stripped);
        }
        if (!choices.isEmpty()) {
            if (!choices.contains(stripped)) {
                throw new IllegalArgumentException(TopicName.quoted(stripped) + " is unknown; allowed: " + range());
            }
            return choices.indexOf(stripped);
        }
        int shift = 0;
        for (int i = 0; isSize && i < UNITS.size(); i++) {
            if (stripped.endsWith(UNITS.get(i))) {
                shift = 10 * (i + 1);
            }
        }
        String digits = shift == 0
                ? stripped
                : stripped.substring(0, stripped.length() - 3).strip();
        long number;
        try {
            number = Long.parseLong(digits);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(TopicName.quoted(stripped) + " is not a number; allowed: " + range(), e);
        }
        boolean overflows = shift > 0 && (number < 0 || number > Long.MAX_VALUE >> shift);
        long value = number << shift;
        if (overflows || value < min || value > max) {
            throw new IllegalArgumentException(TopicName.quoted(stripped) + " is out of range; allowed: " + range());
        }
        return value;
    }

    private long parseRatio(String text) {
        double ratio;
        try {
            ratio = Double.parseDouble(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(TopicName.quoted(text) + " is not a number; allowed: " + range(), e);
        }
        if (Double.isNaN(ratio) || ratio < min || ratio > max) {
            throw new IllegalArgumentException(TopicName.quoted(text) + " is out of range; allowed: " + range());
        }
        return Math.round(ratio * RATIO_SCALE);
    }
}
