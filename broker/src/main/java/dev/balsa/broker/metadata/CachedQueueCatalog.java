package dev.balsa.broker.metadata;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Resolves each queue's options once per metadata image. */
final class CachedQueueCatalog implements QueueCatalog {
    private record Cache(MetadataImage image, Map<Long, Entry> entries) {}

    private final MetadataSource metadata;
    private final Supplier<CompletableFuture<Boolean>> barrier;
    private volatile Cache latest = new Cache(MetadataImage.EMPTY, new ConcurrentHashMap<>());

    CachedQueueCatalog(MetadataSource metadata, Supplier<CompletableFuture<Boolean>> barrier) {
        this.metadata = metadata;
        this.barrier = barrier;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Comparing whole images would cost more than resolving.
    public @Nullable Entry find(long queueId) {
        MetadataImage image = metadata.image();
        Cache cache = latest;
        if (cache.image() != image) {
            cache = new Cache(image, new ConcurrentHashMap<>());
            latest = cache;
        }
        QueueImage queue = image.queues().get(queueId);
        return queue == null
                ? null
                : cache.entries().computeIfAbsent(queueId, _ -> new Entry(queue, QueueOptions.of(image, queue)));
    }

    @Override
    public CompletableFuture<Boolean> confirm() {
        return barrier.get();
    }
}
