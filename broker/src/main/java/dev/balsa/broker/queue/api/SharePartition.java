package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.queue.leader.PartitionQueues;
import dev.balsa.common.error.ErrorReason;
import java.util.Set;
import java.util.TreeSet;

/** A queue in a partition that this broker leads. */
record SharePartition(String topic, QueueImage queue, PartitionQueues queues) {
    /** Authorizes nothing. Kafka's clients retry the errors for unknown names, so the metadata need not be current. */
    static SharePartition find(ShareFetchApi.Dependencies dependencies, String group, ShareFetchApi.Partition partition)
            throws FailureException {
        MetadataImage image = dependencies.metadata().image();
        String topic = topicOf(image, partition);
        PartitionReplica replica = dependencies.router().localLeader(new PartitionId(topic, partition.index()));
        Failure otherTopic = PartitionRouter.topicMismatch(replica, partition.topicId());
        if (otherTopic != null) {
            throw otherTopic.toException();
        }
        QueueImage queue = image.queues().get(group, partition.topicId());
        if (queue == null) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_GROUP,
                    "group " + TopicName.quoted(group) + " has no queue on topic " + TopicName.quoted(topic)
                            + "; subscribe to it first, or wait a moment");
        }
        return new SharePartition(topic, queue, PartitionQueues.of(replica));
    }

    /** Returns the other brokers that lead partitions of the group's queues. */
    static Set<Integer> otherLeaders(ShareFetchApi.Dependencies dependencies, String group) {
        MetadataImage image = dependencies.metadata().image();
        Set<Integer> leaders = new TreeSet<>();
        for (QueueImage queue : image.queues().ofGroup(group)) {
            TopicImage topic = image.topicOf(queue);
            for (int index = 0; index < topic.partitions().size(); index++) {
                if (dependencies.router().route(new PartitionId(topic.name(), index))
                        instanceof PartitionRouter.Target.Remote remote) {
                    leaders.add(remote.leader().leaderId());
                }
            }
        }
        return leaders;
    }

    long queueId() {
        return queue.id();
    }

    static String topicOf(MetadataImage image, ShareFetchApi.Partition partition) throws FailureException {
        TopicImage topic = image.topic(partition.topicId());
        if (topic == null) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_TOPIC, "no topic has the id " + partition.topicId() + "; refresh the metadata");
        }
        return topic.name();
    }
}
