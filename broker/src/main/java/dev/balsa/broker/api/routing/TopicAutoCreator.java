package dev.balsa.broker.api.routing;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.common.error.ErrorReason;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;

/** Has the controller create topics. Concurrent requests for one topic share an attempt. */
public final class TopicAutoCreator implements TopicAutoCreation {
    private static final int MAX_IN_FLIGHT = 100;
    private static final long RETRY_MS = 200;

    private final MetadataSource metadata;
    private final BiFunction<TopicCreator, String, CompletableFuture<Void>> create;
    private final TopicVisibility visibility;
    private final Map<String, CompletableFuture<Optional<Failure>>> inFlight = new ConcurrentHashMap<>();

    /** @param create sends an idempotent creation request to the controller */
    public TopicAutoCreator(
            MetadataSource metadata,
            BiFunction<TopicCreator, String, CompletableFuture<Void>> create,
            TopicVisibility visibility) {
        this.metadata = metadata;
        this.create = create;
        this.visibility = visibility;
    }

    @Override
    public CompletableFuture<Map<String, Failure>> ensure(Access client, Collection<String> names) {
        MetadataImage image = metadata.image();
        Map<String, CompletableFuture<Optional<Failure>>> attempts = new TreeMap<>();
        for (String name : names) {
            // A topic that is still being created appears in the metadata before it has leaders.
            if (image.topic(name) == null || inFlight.containsKey(name)) {
                attempts.computeIfAbsent(name, _ -> attempt(client, name));
            }
        }
        return Futures.all(List.copyOf(attempts.values())).thenApply(_ -> {
            Map<String, Failure> failures = new TreeMap<>();
            attempts.forEach((name, attempt) -> attempt.join().ifPresent(failure -> failures.put(name, failure)));
            return failures;
        });
    }

    private CompletableFuture<Optional<Failure>> attempt(Access client, String name) {
        try {
            TopicName.checkForUsers(name);
        } catch (FailureException e) {
            return CompletableFuture.completedFuture(Optional.of(e.failure()));
        }
        client.logIfNotGranted(AclOperation.CREATE, client.creationResource(name));
        if (inFlight.size() >= MAX_IN_FLIGHT) {
            return CompletableFuture.completedFuture(
                    Optional.of(Failures.throttled("this broker is creating too many topics; try again shortly")));
        }
        CompletableFuture<Optional<Failure>> attempt = new CompletableFuture<>();
        CompletableFuture<Optional<Failure>> running = inFlight.putIfAbsent(name, attempt);
        if (running != null) {
            return running;
        }
        CompletableFuture<Boolean> created =
                create.apply(TopicCreator.of(client), name).thenCompose(_ -> visibility.awaitTopic(name));
        var _ = created.whenComplete((isUsable, thrown) -> {
            inFlight.remove(name);
            if (thrown != null) {
                attempt.complete(Optional.of(forProducer(name, Futures.failure(thrown))));
            } else {
                attempt.complete(isUsable ? Optional.empty() : Optional.of(notReady(name, "it has no leaders yet")));
            }
        });
        return attempt;
    }

    /** The controller's leader hints and unknown outcomes would be mistaken for those of the write. */
    private static Failure forProducer(String name, Failure cause) {
        if (cause.reason() == ErrorReason.CREDENTIALS_INVALID
                || cause.reason() == ErrorReason.TOPIC_AUTHORIZATION_FAILED) {
            // Other principals may share the attempt.
            return notReady(name, "the controller has rejected the client that asked first");
        }
        return cause.reason().isRetriable() || !cause.reason().isDefinite() ? notReady(name, cause.message()) : cause;
    }

    private static Failure notReady(String name, String cause) {
        return Failures.noLeader("topic " + name + " is being created: " + cause)
                .withRetryAfterMs(RETRY_MS);
    }
}
