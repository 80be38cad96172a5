package dev.balsa.broker.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.TopicOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicDefaultsTest {
    private MetadataImage image = MetadataImage.EMPTY;

    private void register(int id, Map<String, String> file) {
        var broker =
                new BrokerRegistration(id, new UUID(id, id), List.of(), "h:2", "", false, FeatureRange.SUPPORTED, file);
        image = new ImageBuilder(image)
                .apply(MetadataRecords.brokerRegistered(broker))
                .image();
    }

    @ParameterizedTest
    @CsvSource({
        "retention.ms, 1, 5, 5",
        "retention.ms, -1, 5, -1",
        "retention.bytes, 9, -1, -1",
        "delete.retention.ms, 0, 7, 7",
        "min.compaction.lag.ms, 0, 7, 7",
        "cleanup.policy, 'compact,delete', compact, compact",
        "cleanup.policy, delete, compact, ''"
    })
    void theValueThatKeepsTheMostApplies(String name, String own, String other, String applied) {
        TopicOption<?> option = TopicOption.values().stream()
                .filter(one -> one.key().equals(name))
                .findFirst()
                .orElseThrow();
        register(2, Map.of(option.brokerKey(), other));
        TopicDefaults defaults = TopicDefaults.of(image, 1, Map.of(option.brokerKey(), own));
        assertEquals(applied, defaults.get(option).text());
        assertEquals(1, defaults.conflicts().size());
    }

    @Test
    void aBrokerWithoutTheOptionDoesNotFallBackToAWeek() {
        register(1, Map.of("log.retention.hours", "-1"));
        register(2, Map.of());
        assertEquals(-1, TopicDefaults.of(image, 2, Map.of()).valueOf(TopicOption.RETENTION_MS, Map.of()));
    }

    @Test
    void aClusterDefaultOverridesTheFilesAndWakesIdlePartitions() {
        register(1, Map.of("log.retention.hours", "1", "log.retention.minutes", "2"));
        assertEquals(120_000, TopicDefaults.of(image).valueOf(TopicOption.RETENTION_MS, Map.of()));
        register(2, Map.of());
        MetadataDelta delta = new ImageBuilder(image)
                .apply(MetadataRecords.configsChanged(
                        ConfigScope.CLUSTER, new TreeMap<>(Map.of("log.retention.ms", "5"))))
                .delta();
        assertTrue(delta.affectsPartitionsOf(image));
        TopicDefaults defaults = TopicDefaults.of(delta.image());
        assertEquals(List.of(), defaults.conflicts());
        assertEquals(5, defaults.valueOf(TopicOption.RETENTION_MS, Map.of()));
        assertEquals(9, defaults.valueOf(TopicOption.RETENTION_MS, Map.of("retention.ms", "9")));
    }
}
