package dev.balsa.broker.controller;

import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.GrowthShares;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSize;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.raft.ReplicaId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Counts each item of the metadata to the principal that has created it under this controller, or last enlarged its
 * options. Its heap is one map entry for each such item, a small part of the item's {@link MetadataSize}. Event loop
 * only.
 */
final class MetadataOwners {
    private record QueuePartition(long queueId, int partition) {}

    /**
     * @param counted the limit of which the item takes one, besides its bytes
     * @param brokers those with a replica of it
     */
    private record Item(long bytes, @Nullable Limit counted, List<Integer> brokers) {
        Item(long bytes, @Nullable Limit counted) {
            this(bytes, counted, List.of());
        }
    }

    private final Function<MetadataShares.Key, GrowthShares> shares;

    /** By the id of the item, whose type differs between the kinds of items. */
    private final Map<Object, String> owners = new HashMap<>();

    private @Nullable MetadataImage counted;

    MetadataOwners(Function<MetadataShares.Key, GrowthShares> shares) {
        this.shares = shares;
    }

    /**
     * Counts what has changed since the previous call. The first call only notes the inherited image.
     *
     * @param author of the changes, or null if they are the cluster's own, such as moves of replicas
     */
    void advance(MetadataImage image, @Nullable String author) {
        MetadataImage previous = counted;
        counted = image;
        if (previous == null) {
            return;
        }
        Map<Object, Item> before = changedItems(previous, image);
        changedItems(image, previous).forEach((id, item) -> {
            Item old = before.remove(id);
            if (old != null) {
                count(id, old, -1);
            }
            if (author != null && (old == null || (item.bytes() > old.bytes() && mayTakeOver(author)))) {
                owners.put(id, author);
            }
            count(id, item, 1);
        });
        before.forEach((id, removed) -> {
            count(id, removed, -1);
            owners.remove(id);
        });
    }

    /** An administrator's change of an option must not relieve the tenant. */
    private static boolean mayTakeOver(String author) {
        return !author.equals(FairShares.ANONYMOUS);
    }

    private void count(Object id, Item item, int sign) {
        String owner = owners.get(id);
        if (owner == null) {
            return;
        }
        shares.apply(MetadataShares.Key.of(Limit.METADATA_MEMORY)).add(owner, sign * item.bytes());
        if (item.counted() != null) {
            shares.apply(MetadataShares.Key.of(item.counted())).add(owner, sign);
        }
        for (int brokerId : item.brokers()) {
            shares.apply(new MetadataShares.Key(Limit.REPLICAS, brokerId)).add(owner, sign);
        }
    }

    /** Returns at least the items of the image that are absent or different in the other one. */
    @SuppressWarnings("ReferenceEquality") // Images share their unchanged topics, and equals visits every partition.
    private static Map<Object, Item> changedItems(MetadataImage image, MetadataImage other) {
        Map<Object, Item> items = new LinkedHashMap<>();
        for (TopicImage topic : image.topics().values()) {
            if (topic != other.topic(topic.name())) {
                items.put(topic.id(), new Item(MetadataSize.ofTopic(topic), null));
                for (PartitionImage partition : topic.partitions()) {
                    List<Integer> brokers = partition.replicas().stream()
                            .map(ReplicaId::brokerId)
                            .toList();
                    items.put(partition.group(), new Item(MetadataSize.PARTITION_BYTES, Limit.PARTITIONS, brokers));
                }
            }
        }
        for (QueueImage queue : image.queues().all()) {
            TopicImage topic = image.topicOf(queue);
            if (other.queues().get(queue.id()) == null || topic != other.topic(topic.name())) {
                items.put(queue.id(), new Item(MetadataSize.QUEUE_BYTES, Limit.QUEUES));
                for (int partition = 0; partition < topic.partitions().size(); partition++) {
                    items.put(
                            new QueuePartition(queue.id(), partition),
                            new Item(MetadataSize.QUEUE_PARTITION_BYTES, Limit.QUEUE_PARTITIONS));
                }
            }
        }
        image.dynamicConfigs().forEach((scope, options) -> {
            if (!options.equals(other.dynamicConfigs().get(scope))) {
                Limit limit = scope.type() == ConfigScope.Type.GROUP ? Limit.GROUP_OPTIONS : null;
                items.put(scope, new Item(MetadataSize.ofScope(options), limit));
            }
        });
        for (String key : image.security().entries().keySet()) {
            if (!other.security().entries().containsKey(key)) {
                items.put(key, new Item(MetadataSize.ofSecurityEntry(key), null));
            }
        }
        return items;
    }
}
