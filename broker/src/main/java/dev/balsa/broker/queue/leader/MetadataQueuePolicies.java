package dev.balsa.broker.queue.leader;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.queue.config.QueueOptions;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Derives the policies of queues from the local metadata, resolving options once per image. Thread-safe. */
public final class MetadataQueuePolicies implements QueuePolicies {
    private record Cache(MetadataImage image, Map<Long, QueueOptions> options) {}

    private final MetadataSource metadata;
    private volatile Cache latest = new Cache(MetadataImage.EMPTY, new ConcurrentHashMap<>());

    public MetadataQueuePolicies(MetadataSource metadata) {
        this.metadata = metadata;
    }

    @Override
    public List<QueuePolicy> of(UUID topicId, int partition) {
        MetadataImage image = metadata.image();
        return image.queues().ofTopic(topicId).stream()
                .map(queue -> policy(image, queue, partition))
                .toList();
    }

    @Override
    public @Nullable QueuePolicy find(UUID topicId, int partition, long queueId) {
        MetadataImage image = metadata.image();
        QueueImage queue = image.queues().get(queueId);
        return queue == null || !queue.topicId().equals(topicId) ? null : policy(image, queue, partition);
    }

    @SuppressWarnings("ReferenceEquality") // Comparing whole images would cost more than resolving.
    private QueuePolicy policy(MetadataImage image, QueueImage queue, int partition) {
        Cache cache = latest;
        if (cache.image() != image) {
            cache = new Cache(image, new ConcurrentHashMap<>());
            latest = cache;
        }
        QueueOptions options = cache.options().computeIfAbsent(queue.id(), _ -> QueueOptions.of(image, queue));
        TopicImage topic = image.topic(queue.topicId());
        return new QueuePolicy(
                queue.id(),
                queue.group(),
                topic == null ? queue.topicId() : topic.originId(),
                queue.startOffset(partition),
                options.isKeyOrdered(),
                options.readsCommitted() ? Isolation.READ_COMMITTED : Isolation.READ_UNCOMMITTED,
                options.lockMs(),
                options.deliveryLimit(),
                options.maxLocks(),
                options.backoffMs(),
                options.maxBackoffMs(),
                options.deadLetterTopic());
    }
}
