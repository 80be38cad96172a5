package dev.balsa.broker.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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
        "cleanup.policy, 'delete, compact,delete', 'delete,compact'",
        "cleanup.policy, '', ''",
        "min.cleanable.dirty.ratio, 0.010, 0.01",
        "preallocate, TRUE, true",
        "max.message.bytes, 50MiB, 52428800",
        "leader.replication.throttled.replicas, '0:1, 10:2', '0:1,10:2'"
    })
    void acceptsValuesInRange(String key, String text, String value) {
        assertEquals(Optional.of(value), TopicOption.ALL.get(key).type().canonical(text));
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
        "max.message.bytes, 2GiB",
        "compression.type, none",
        "compression.gzip.level, 0",
        "leader.replication.throttled.replicas, '*,0:1'",
        "message.timestamp.type, 1",
        "message.timestamp.after.max.ms, -1",
        "segment.ms, 0",
        "cleanup.policy, compress",
        "min.cleanable.dirty.ratio, NaN",
        "min.cleanable.dirty.ratio, 1.01"
    })
    void rejectsInvalidValues(String key, String text) {
        assertEquals(Optional.empty(), TopicOption.ALL.get(key).type().canonical(text));
    }

    @Test
    void acceptsTheThrottledReplicasOfALargeTopic() {
        String replicas = IntStream.range(0, 4_000)
                .mapToObj(partition -> partition + ":1")
                .collect(Collectors.joining(","));
        acceptsValuesInRange("leader.replication.throttled.replicas", replicas, replicas);
    }
}
