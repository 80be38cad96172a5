package dev.balsa.broker.api.routing;

import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.error.Failure;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Creates the unknown topics that a producer names, as {@code auto.create.topics.enable} asks. */
public interface TopicAutoCreation {
    TopicAutoCreation DISABLED = (_, _) -> CompletableFuture.completedFuture(Map.of());

    /**
     * Creates the topics that this broker does not know, and waits briefly for their leaders. The future is already
     * complete if it knows them all, and never fails. Thread-safe.
     *
     * @return by name, why a topic is not usable
     */
    CompletableFuture<Map<String, Failure>> ensure(Access client, Collection<String> names);
}
