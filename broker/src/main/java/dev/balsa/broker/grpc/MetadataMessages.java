package dev.balsa.broker.grpc;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.admin.MetadataApi;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.TopicMetadata;

/** Maps topics and partitions, with their current leaders, to protobuf. */
record MetadataMessages(MetadataApi api) {
    TopicMetadata topic(TopicImage topic) {
        TopicMetadata.Builder message = TopicMetadata.newBuilder()
                .setName(topic.name())
                .setTopicId(topic.id().toString());
        topic.partitions().forEach(partition -> message.addPartitions(partition(partition)));
        return message.build();
    }

    PartitionMetadata partition(PartitionImage partition) {
        PartitionMetadata.Builder message = PartitionMetadata.newBuilder()
                .setPartition(partition.partition())
                .setLeader(CommonMessages.toHint(api.leader(partition)))
                .addAllTargetReplicas(partition.target());
        partition.replicas().forEach(replica -> message.addReplicas(replica.brokerId()));
        return message.build();
    }
}
