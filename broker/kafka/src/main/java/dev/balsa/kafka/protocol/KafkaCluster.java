package dev.balsa.kafka.protocol;

import dev.balsa.broker.api.admin.MetadataApi;
import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.common.net.Endpoint;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Translates between Balsa's metadata and Kafka's names for brokers and topics. It authorizes nothing. */
public record KafkaCluster(MetadataApi metadata, String listener) {
    /** Returns a broker's address for the client's listener; empty if the broker is unknown or lacks it. */
    public Optional<Node> node(int brokerId) {
        BrokerRegistration broker = metadata.broker(brokerId);
        if (broker == null || endpoint(broker).isEmpty()) {
            return Optional.empty();
        }
        Endpoint endpoint = Endpoint.parse(endpoint(broker));
        return Optional.of(new Node(
                brokerId, endpoint.host(), endpoint.port(), broker.rack().isEmpty() ? null : broker.rack()));
    }

    /** Returns whether metadata responses list the broker, so that an admin client asks it for its groups. */
    public boolean isListed(int brokerId) {
        return node(brokerId).isPresent() && (metadata.isCutOff() || metadata.isServing(brokerId));
    }

    /** Returns a broker's host:port for the client's listener; empty if it lacks that listener. */
    public String endpoint(BrokerRegistration broker) {
        return broker.endpoint(ListenerProtocol.KAFKA, listener);
    }

    public @Nullable TopicImage topic(String name) {
        return metadata.topic(name);
    }

    public @Nullable TopicImage topic(Uuid id) {
        return metadata.topic(new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits()));
    }

    public boolean exists(PartitionId partition) {
        TopicImage topic = topic(partition.topic());
        return topic != null
                && partition.partition() >= 0
                && partition.partition() < topic.partitions().size();
    }

    public static Uuid topicId(TopicImage topic) {
        return new Uuid(topic.id().getMostSignificantBits(), topic.id().getLeastSignificantBits());
    }

    /** Returns the last known leader, which is unknown for a partition that does not exist. */
    public LeaderAndEpoch leader(PartitionId partition) {
        TopicImage topic = topic(partition.topic());
        return topic == null
                        || partition.partition() < 0
                        || partition.partition() >= topic.partitions().size()
                ? LeaderAndEpoch.UNKNOWN
                : metadata.leader(topic.partitions().get(partition.partition()));
    }
}
