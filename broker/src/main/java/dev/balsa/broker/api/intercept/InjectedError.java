package dev.balsa.broker.api.intercept;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import org.jspecify.annotations.Nullable;

/**
 * The error that an interceptor has chosen for a request, if any.
 *
 * @param topic the only topic that fails, or empty for all
 */
public record InjectedError(@Nullable Failure failure, String topic) {
    /** The key in {@link Failure#metadata} for the name of a Kafka error code that must be sent unchanged. */
    public static final String KAFKA_ERROR = "injected_kafka_error";

    public static final InjectedError NONE = new InjectedError(null, "");

    /** Returns the error for a topic's part of the request, or null. */
    public @Nullable Failure of(String name) {
        return topic.isEmpty() || topic.equals(name) ? failure : null;
    }

    /** Fails the request as a whole if there is an error. */
    public void throwIfPresent() throws FailureException {
        if (failure != null) {
            throw failure.toException();
        }
    }
}
