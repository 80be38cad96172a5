package dev.balsa.broker.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecord;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigControlTest {
    private static MetadataImage at(int level) {
        return new ImageBuilder(MetadataImage.EMPTY)
                .apply(new MetadataRecord.FeatureLevelRaised(level))
                .image();
    }

    private static List<MetadataRecord> alter(MetadataImage image, String group, Map<String, String> options)
            throws FailureException {
        return ConfigControl.decide(
                        image,
                        new ControllerCommand.AlterConfigs(
                                ConfigScope.group(group), ConfigChange.of(options, List.of()), true, false))
                .records();
    }

    @ParameterizedTest
    @CsvSource({"compression.type, zstd", "max.message.bytes, 9MiB", "retention.bytes, -2"})
    void valuesThatOlderBrokersCannotApplyWaitForTheUpgrade(String name, String value) throws FailureException {
        ConfigControl.ofNewTopic(at(9), "t", Map.of(name, value));
        ConfigControl.ofNewTopic(at(8), "t", Map.of("flush.ms", "1", "compression.type", "producer"));
        assertThrows(FailureException.class, () -> ConfigControl.ofNewTopic(at(8), "t", Map.of(name, value)));
    }

    @Test
    void recordsThatOlderBrokersMisreadWaitForTheUpgrade() throws FailureException {
        for (MetadataRecord record : List.of(
                new MetadataRecord.TopicCreated("__mine", new UUID(1, 1), 1, new TreeMap<>()),
                new MetadataRecord.ConfigsChanged(ConfigScope.CLUSTER, new TreeMap<>()))) {
            FeatureControl.checkEnabled(at(9), List.of(record));
            assertThrows(FailureException.class, () -> FeatureControl.checkEnabled(at(8), List.of(record)));
        }
    }

    @Test
    void oneTopicMayHaveARetentionOfZeroButNotTheCluster() throws FailureException {
        ConfigControl.ofNewTopic(at(9), "t", Map.of("retention.ms", "0"));
        List<ConfigChange> changes = ConfigChange.of(Map.of("log.retention.ms", "0"), List.of());
        var command = new ControllerCommand.AlterConfigs(ConfigScope.CLUSTER, changes, false, false);
        assertThrows(FailureException.class, () -> ConfigControl.decide(at(9), command));
    }

    @Test
    void minInSyncReplicasMustHoldEvenIfAResizingIsCancelled() throws FailureException {
        UUID id = new UUID(1, 1);
        List<ReplicaId> three = List.of(new ReplicaId(1, id), new ReplicaId(2, id), new ReplicaId(3, id));
        MetadataImage growing = new ImageBuilder(at(9))
                .apply(new MetadataRecord.TopicCreated("t", id, /* replicationFactor= */ 5, new TreeMap<>()))
                .apply(new MetadataRecord.PartitionCreated(id, new PartitionImage(0, new RaftGroupId(1), three)))
                .image();
        ConfigControl.decide(growing, setMinInSync(2));
        assertThrows(FailureException.class, () -> ConfigControl.decide(growing, setMinInSync(3)));
    }

    private static ControllerCommand.AlterConfigs setMinInSync(int replicas) {
        List<ConfigChange> changes = ConfigChange.of(Map.of("min.insync.replicas", "" + replicas), List.of());
        return new ControllerCommand.AlterConfigs(ConfigScope.topic("t"), changes, false, false);
    }

    @Test
    void establishedGroupsKeepTheirOptionsAtTheLimit() throws FailureException {
        ImageBuilder builder = new ImageBuilder(at(9));
        Map<String, String> options = Map.of("consumer.session.timeout.ms", "9000");
        for (int i = 0; i < ConfigControl.MAX_GROUPS; i++) {
            builder.applyAll(alter(at(9), "g" + i, options));
        }
        MetadataImage full = builder.image();
        assertTrue(assertThrows(FailureException.class, () -> alter(full, "new", options))
                .getMessage()
                .contains(Limit.GROUP_OPTIONS.remedy()));
        assertEquals(
                1,
                alter(full, "g1", Map.of("consumer.session.timeout.ms", "8000")).size());
        MetadataImage freed =
                new ImageBuilder(full).applyAll(alter(full, "g0", Map.of())).image();
        assertEquals(1, alter(freed, "new", options).size());
    }
}
