package dev.balsa.broker.queue.leader;

import dev.balsa.broker.limit.HeapBudget;
import java.util.concurrent.CompletableFuture;

/** The broker-wide dependencies of queues. */
public record QueueFeature(QueuePolicies policies, DeadLetterSink deadLetters, QueueMemory memory) {
    /** For a broker without queues. */
    public static QueueFeature none() {
        return new QueueFeature(
                QueuePolicies.NONE, _ -> new CompletableFuture<>(), new QueueMemory(new HeapBudget(0)));
    }
}
