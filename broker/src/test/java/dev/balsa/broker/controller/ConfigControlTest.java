package dev.balsa.broker.controller;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.DeclaredOption;
import dev.balsa.broker.config.DeclaredOption.Trait;
import dev.balsa.broker.config.OptionCatalog;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ConfigControlTest {

    private static List<MetadataRecord> alter(MetadataImage image, String group, Map<String, String> options)
            throws FailureException {
        return ConfigControl.decide(
                        image,
                        BrokerSettings.OPTIONS,
                        new ControllerCommand.AlterConfigs(
                                ConfigScope.group(group), ConfigChange.of(options, List.of()), true, false))
                .records();
    }

    @Test
    void oneTopicMayHaveARetentionOfZeroButNotTheCluster() throws FailureException {
        ConfigControl.ofNewTopic(MetadataImage.EMPTY, "t", Map.of("retention.ms", "0"));
        List<ConfigChange> changes = ConfigChange.of(Map.of("log.retention.ms", "0"), List.of());
        var command = new ControllerCommand.AlterConfigs(ConfigScope.CLUSTER, changes, false, false);
        assertThrows(
                FailureException.class,
                () -> ConfigControl.decide(MetadataImage.EMPTY, BrokerSettings.OPTIONS, command));
    }

    @Test
    void minInSyncReplicasMustHoldEvenIfAResizingIsCancelled() throws FailureException {
        UUID id = new UUID(1, 1);
        List<ReplicaId> three = List.of(new ReplicaId(1, id), new ReplicaId(2, id), new ReplicaId(3, id));
        MetadataImage growing = new ImageBuilder(MetadataImage.EMPTY)
                .apply(MetadataRecords.topicCreated("t", id, /* replicationFactor= */ 5, new TreeMap<>()))
                .apply(MetadataRecords.partitionCreated(id, new PartitionImage(0, new RaftGroupId(1), three)))
                .image();
        ConfigControl.decide(growing, BrokerSettings.OPTIONS, setMinInSync(2));
        assertThrows(
                FailureException.class, () -> ConfigControl.decide(growing, BrokerSettings.OPTIONS, setMinInSync(3)));
    }

    private static ControllerCommand.AlterConfigs setMinInSync(int replicas) {
        List<ConfigChange> changes = ConfigChange.of(Map.of("min.insync.replicas", "" + replicas), List.of());
        return new ControllerCommand.AlterConfigs(ConfigScope.topic("t"), changes, false, false);
    }

    @Test
    void establishedGroupsKeepTheirOptionsAtTheLimit() throws FailureException {
        ImageBuilder builder = new ImageBuilder(MetadataImage.EMPTY);
        Map<String, String> options = Map.of("consumer.session.timeout.ms", "9000");
        for (int i = 0; i < ConfigControl.MAX_GROUPS; i++) {
            builder.applyAll(alter(MetadataImage.EMPTY, "g" + i, options));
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

    @Test
    void validatesTheOptionsThatAFeatureDeclares() {
        var key = new ConfigKey<>("example.limit", ConfigType.number(1, 9), "5", "An example.");
        var catalog = new OptionCatalog(List.of(List.of(DeclaredOption.of(key, Trait.GROUP, Trait.BROKER_DEFAULT))));
        Map.of(ConfigScope.group("g"), "example.limit", ConfigScope.CLUSTER, "group.example.limit")
                .forEach((scope, name) -> {
                    assertDoesNotThrow(() -> ConfigControl.decide(MetadataImage.EMPTY, catalog, set(scope, name, "9")));
                    assertThrows(
                            FailureException.class,
                            () -> ConfigControl.decide(MetadataImage.EMPTY, catalog, set(scope, name, "10")));
                    assertThrows(
                            FailureException.class,
                            () -> ConfigControl.decide(
                                    MetadataImage.EMPTY, BrokerSettings.OPTIONS, set(scope, name, "9")));
                });
    }

    private static ControllerCommand.AlterConfigs set(ConfigScope scope, String name, String value) {
        return new ControllerCommand.AlterConfigs(scope, ConfigChange.of(Map.of(name, value), List.of()), false, false);
    }
}
