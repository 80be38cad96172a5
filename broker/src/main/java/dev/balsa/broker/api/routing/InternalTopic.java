package dev.balsa.broker.api.routing;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.TopicImage;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** An internal topic that is created on first use. Concurrent callers share one attempt. Thread-safe. */
public final class InternalTopic {
    private static final long RETRY_MS = 500;

    private final String name;
    private final Function<String, CompletableFuture<Void>> create;
    private final MetadataSource metadata;
    private final TopicVisibility visibility;
    private CompletableFuture<Boolean> attempt = CompletableFuture.completedFuture(false);

    /** @param create sends an idempotent request to create the named topic to the controller */
    public InternalTopic(
            String name,
            Function<String, CompletableFuture<Void>> create,
            MetadataSource metadata,
            TopicVisibility visibility) {
        this.name = name;
        this.create = create;
        this.metadata = metadata;
        this.visibility = visibility;
    }

    String name() {
        return name;
    }

    /** The number of partitions, or 0 if this broker does not know the topic yet. */
    int partitions() {
        TopicImage topic = metadata.image().topic(name);
        return topic == null ? 0 : topic.partitions().size();
    }

    /** Creates the topic and waits briefly for it to become usable. Fails only with a retriable error. */
    synchronized CompletableFuture<Boolean> ensure() {
        if (attempt.isDone()) {
            attempt = create.apply(name)
                    .thenCompose(_ -> visibility.awaitTopic(name))
                    .exceptionallyCompose(thrown -> Futures.failed(retriable(Futures.failure(thrown))));
        }
        return attempt;
    }

    private Failure retriable(Failure cause) {
        return Failures.noLeader("the internal topic " + name + " cannot be created yet: " + cause.message())
                .withRetryAfterMs(RETRY_MS);
    }
}
