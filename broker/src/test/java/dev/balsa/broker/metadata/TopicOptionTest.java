package dev.balsa.broker.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicOptionTest {
    @ParameterizedTest
    @CsvSource({
        "retention.ms, -1, -1",
        "retention.ms, 0, 0",
        "retention.ms, 9223372036854775807, 9223372036854775807",
        "retention.bytes, -1, -1",
        "retention.bytes, 3KiB, 3072",
        "retention.bytes, 8589934591GiB, 9223372035781033984",
        "segment.bytes, 1048576, 1048576",
        "segment.bytes, 1 MiB, 1048576",
        "segment.bytes, 2147483647, 2147483647",
        "segment.ms, 1, 1",
        "cleanup.policy, 'delete, compact,delete', 3",
        "cleanup.policy, '', 0",
        "min.cleanable.dirty.ratio, 0.01, 10000000"
    })
    void acceptsValuesInRange(String key, String text, long value) {
        assertEquals(value, TopicOption.of(key).orElseThrow().parse(text));
    }

    @ParameterizedTest
    @CsvSource({
        "retention.ms, -2",
        "retention.ms, ''",
        "retention.ms, 1MiB",
        "retention.ms, 9223372036854775808",
        "retention.bytes, -1KiB",
        "retention.bytes, 8589934592GiB",
        "retention.bytes, KiB",
        "segment.bytes, 1048575",
        "segment.bytes, 2GiB",
        "max.message.bytes, 9MiB",
        "message.timestamp.type, 1",
        "message.timestamp.after.max.ms, -1",
        "segment.ms, 0",
        "cleanup.policy, compress",
        "min.cleanable.dirty.ratio, NaN",
        "min.cleanable.dirty.ratio, 1.01"
    })
    void rejectsInvalidValuesWithAllowedRange(String key, String text) {
        TopicOption option = TopicOption.of(key).orElseThrow();
        String message = assertThrows(IllegalArgumentException.class, () -> option.parse(text))
                .getMessage();
        assertTrue(message.endsWith("allowed: " + option.range()), message);
    }

    @Test
    void unsetOptionsUseDefaults() {
        TopicDefaults defaults = new TopicDefaults(5 << 20, 2_000);
        Map<String, String> configs = Map.of("retention.ms", "9");
        assertEquals(9, defaults.valueOf(TopicOption.RETENTION_MS, configs));
        assertEquals(5 << 20, defaults.valueOf(TopicOption.SEGMENT_BYTES, configs));
        assertEquals(
                Map.ofEntries(
                        Map.entry("retention.bytes", "-1"),
                        Map.entry("segment.bytes", "5242880"),
                        Map.entry("segment.ms", "604800000"),
                        Map.entry("max.message.bytes", "2000"),
                        Map.entry("message.timestamp.type", "CreateTime"),
                        Map.entry("message.timestamp.after.max.ms", "3600000"),
                        Map.entry("cleanup.policy", "delete"),
                        Map.entry("delete.retention.ms", "86400000"),
                        Map.entry("min.compaction.lag.ms", "0"),
                        Map.entry("max.compaction.lag.ms", "9223372036854775807"),
                        Map.entry("min.cleanable.dirty.ratio", "0.5")),
                defaults.defaultsFor(configs));
    }
}
