package dev.balsa.broker.controller;

import com.google.protobuf.ByteString;
import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecord;
import dev.balsa.broker.metadata.MetadataRecordCodec;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.proto.internal.v1.MetadataBackup;
import dev.balsa.proto.internal.v1.TopicConfig;
import dev.balsa.proto.internal.v1.TopicDefinition;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Selects the metadata that a backup keeps: all that does not refer to particular brokers. */
public final class MetadataExport {
    private MetadataExport() {}

    /** Equal metadata gives equal bytes. */
    public static MetadataBackup of(MetadataImage image) {
        MetadataBackup.Builder backup = MetadataBackup.newBuilder()
                .setNextProducerId(image.nextProducerId())
                .addAllTopicDefaults(messages(TopicDefaults.of(image).defaultsFor(Map.of())));
        for (TopicImage topic : image.topics().values()) {
            if (!TopicName.isInternal(topic.name())) {
                SortedMap<String, String> configs = new TreeMap<>(topic.configs());
                configs.remove(TopicOption.LEADER_REPLICATION_THROTTLED_REPLICAS.key());
                configs.remove(TopicOption.FOLLOWER_REPLICATION_THROTTLED_REPLICAS.key());
                backup.addTopics(TopicDefinition.newBuilder()
                        .setName(topic.name())
                        .setReplicationFactor(topic.replicationFactor())
                        .addAllConfigs(messages(configs)));
            }
        }
        Stream.<MetadataRecord>concat(
                        image.security().entries().values().stream()
                                .filter(entry -> !(entry instanceof SecurityEntry.Bootstrapped))
                                .map(entry -> new MetadataRecord.SecurityChanged(entry, false)),
                        image.dynamicConfigs().values().stream()
                                .filter(options -> options.scope().equals(ConfigScope.CLUSTER)
                                        || options.scope().type() == ConfigScope.Type.GROUP))
                .forEach(record -> backup.addSettings(ByteString.copyFrom(MetadataRecordCodec.encode(record))));
        for (QueueImage queue : image.queues().all()) {
            backup.addSettings(ByteString.copyFrom(MetadataRecordCodec.encode(new MetadataRecord.QueueCreated(queue))));
        }
        return backup.build();
    }

    private static List<TopicConfig> messages(SortedMap<String, String> configs) {
        return configs.entrySet().stream()
                .map(option -> TopicConfig.newBuilder()
                        .setKey(option.getKey())
                        .setValue(option.getValue())
                        .build())
                .toList();
    }
}
