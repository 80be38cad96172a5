package dev.balsa.broker.queue.api;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** The requests about queues to the active controller. Each can be repeated. Thread-safe and non-blocking. */
public interface QueueController {
    /** Completes with false if the queue existed. */
    CompletableFuture<Boolean> createQueue(String group, UUID topicId, List<Long> startOffsets);

    CompletableFuture<?> deleteQueues(List<Long> queueIds);
}
