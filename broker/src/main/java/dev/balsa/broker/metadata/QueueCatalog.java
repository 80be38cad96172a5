package dev.balsa.broker.metadata;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The queues in this broker's metadata. Replicas are ticked when a queue is deleted or its options change. Thread-safe. */
public interface QueueCatalog {
    record Entry(QueueImage queue, QueueOptions options) {}

    /** Returns null if the queue is deleted, or newer than this broker's metadata. Cheap enough for every request. */
    @Nullable
    Entry find(long queueId);

    /**
     * Completes, on any thread, with true once {@link #find} reflects every change acknowledged before this call, or with
     * false if the controller does not confirm that within a few seconds. Callers share the future and must not cancel it.
     */
    CompletableFuture<Boolean> confirm();

    /** @param barrier implements {@link #confirm} */
    static QueueCatalog of(MetadataSource metadata, Supplier<CompletableFuture<Boolean>> barrier) {
        return new CachedQueueCatalog(metadata, barrier);
    }
}
