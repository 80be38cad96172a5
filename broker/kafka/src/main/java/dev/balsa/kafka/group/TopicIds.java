package dev.balsa.kafka.group;

import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/** Converts the topic ids of assignments. */
final class TopicIds {
    private TopicIds() {}

    static Uuid toKafka(UUID id) {
        return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    /** Returns the zero id if there is no such topic. */
    static Uuid of(KafkaRequest request, String name) {
        TopicImage topic = request.cluster().topic(name);
        return topic == null ? Uuid.ZERO_UUID : toKafka(topic.id());
    }

    static UUID fromKafka(Uuid id) {
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    static Map<UUID, List<Integer>> byTopic(Set<PartitionKey> partitions) {
        Map<UUID, List<Integer>> byTopic = new LinkedHashMap<>();
        partitions.forEach(key ->
                byTopic.computeIfAbsent(key.topicId(), _ -> new ArrayList<>()).add(key.partition()));
        return byTopic;
    }
}
