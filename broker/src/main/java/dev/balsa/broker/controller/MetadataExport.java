package dev.balsa.broker.controller;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.proto.internal.v1.MetadataBackup;
import dev.balsa.proto.internal.v1.TopicDefinition;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Selects the metadata that a backup keeps: all that does not refer to particular brokers. */
public final class MetadataExport {
    private MetadataExport() {}

    /** Equal metadata gives equal bytes. */
    public static MetadataBackup of(MetadataImage image) {
        MetadataBackup.Builder backup = MetadataBackup.newBuilder()
                .setNextProducerId(image.nextProducerId())
                .putAllTopicDefaults(TopicDefaults.of(image).defaultsFor(Map.of()));
        for (TopicImage topic : image.topics().values()) {
            if (!TopicName.isInternal(topic.name())) {
                SortedMap<String, String> configs = new TreeMap<>(topic.configs());
                configs.remove(TopicOption.LEADER_REPLICATION_THROTTLED_REPLICAS.key());
                configs.remove(TopicOption.FOLLOWER_REPLICATION_THROTTLED_REPLICAS.key());
                TopicDefinition.Builder definition = backup.addTopicsBuilder()
                        .setName(topic.name())
                        .setOriginId(topic.originId().toString())
                        .setReplicationFactor(topic.replicationFactor())
                        .putAllConfigs(configs);
                Optional.ofNullable(topic.mirror()).ifPresent(definition::setMirror);
            }
        }
        for (SecurityEntry entry : image.security().entries().values()) {
            if (!(entry instanceof SecurityEntry.Bootstrapped)) {
                backup.addSettings(MetadataRecords.securityChanged(entry, false));
            }
        }
        image.dynamicConfigs().forEach((scope, options) -> {
            if (scope.equals(ConfigScope.CLUSTER) || scope.type() == ConfigScope.Type.GROUP) {
                backup.addSettings(MetadataRecords.configsChanged(scope, options));
            }
        });
        image.queues().all().forEach(queue -> backup.addSettings(MetadataRecords.queueCreated(queue)));
        return backup.build();
    }
}
