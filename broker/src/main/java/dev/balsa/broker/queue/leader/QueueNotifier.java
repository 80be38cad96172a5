package dev.balsa.broker.queue.leader;

import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataListener;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.partition.Replicas;
import java.util.stream.Stream;

/** Tells the replicas of a topic when its queues or their options change, and leaves all others asleep. */
public final class QueueNotifier implements MetadataListener {
    private final Replicas replicas;
    private MetadataImage previous;

    public QueueNotifier(Replicas replicas, MetadataImage loaded) {
        this.replicas = replicas;
        this.previous = loaded;
    }

    @Override
    public void onMetadataChange(MetadataDelta delta) {
        MetadataImage before = previous;
        MetadataImage after = delta.image();
        previous = after;
        boolean haveDefaultsChanged = delta.brokersChanged()
                || !before.configs(ConfigScope.CLUSTER).equals(after.configs(ConfigScope.CLUSTER));
        Stream.concat(
                        before.queues().all().stream()
                                .filter(queue -> after.queues().get(queue.id()) == null),
                        after.queues().all().stream()
                                .filter(queue -> haveDefaultsChanged || isNewOrChanged(queue, before, after)))
                .map(QueueImage::topicId)
                .distinct()
                .flatMap(id -> Stream.ofNullable(after.topic(id)))
                .flatMap(topic -> topic.partitions().stream())
                .flatMap(partition -> Stream.ofNullable(replicas.find(partition.group())))
                .forEach(replica -> PartitionQueues.of(replica).onMetadataChanged());
    }

    private static boolean isNewOrChanged(QueueImage queue, MetadataImage before, MetadataImage after) {
        ConfigScope group = ConfigScope.group(queue.group());
        return before.queues().get(queue.id()) == null || !before.configs(group).equals(after.configs(group));
    }
}
