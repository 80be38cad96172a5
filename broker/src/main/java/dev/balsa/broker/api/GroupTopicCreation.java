package dev.balsa.broker.api;

import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.error.Failure;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Creates the internal group topic on first use. Concurrent callers share one attempt. Thread-safe. */
public final class GroupTopicCreation {
    private static final long RETRY_MS = 500;

    private final Supplier<CompletableFuture<Void>> create;
    private final TopicVisibility visibility;
    private CompletableFuture<Boolean> attempt = CompletableFuture.completedFuture(false);
    /** @param create sends an idempotent creation request to the controller */
    public GroupTopicCreation(Supplier<CompletableFuture<Void>> create, TopicVisibility visibility) {
        this.create = create;
        this.visibility = visibility;
    }
    /** Creates the topic and waits briefly for it to become usable. Fails only with a retriable error. */
    synchronized CompletableFuture<Boolean> ensure() {
        if (attempt.isDone()) {
            attempt = create.get()
                    .thenCompose(_ -> visibility.awaitTopic(GroupTopic.NAME))
                    .exceptionallyCompose(thrown -> Futures.failed(retriable(Futures.failure(thrown))));
        }
        return attempt;
    }

    private static Failure retriable(Failure cause) {
        return Failures.noLeader("the consumer group topic cannot be created yet: " + cause.message())
                .withRetryAfterMs(RETRY_MS);
    }
}
