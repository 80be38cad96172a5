package dev.balsa.kafka.protocol;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

/**
 * One API of the Kafka protocol, and the code that serves it.
 *
 * @param errors translates a failure of the whole request
 * @param note differences from Kafka, in Markdown, for the compatibility table
 */
public record ApiHandler<Q extends ApiMessage>(
        ApiKeys key,
        int minVersion,
        int maxVersion,
        Class<Q> type,
        Handler<Q> handler,
        Function<Failure, Errors> errors,
        String note) {
    private static final int HEAP_PER_ENCODED_BYTE = 4;

    /** Runs on a network event loop and must not block. A handler serves all connections. */
    @FunctionalInterface
    public interface Handler<Q> {
        /**
         * A {@link FailureException} or Kafka {@link ApiException}, thrown or in the future, fails the whole request.
         */
        CompletableFuture<? extends ApiMessage> handle(KafkaRequest request, Q body) throws FailureException;
    }

    public static <Q extends ApiMessage> ApiHandler<Q> of(
            ApiKeys key, int minVersion, int maxVersion, Class<Q> type, Handler<Q> handler) {
        return new ApiHandler<>(key, minVersion, maxVersion, type, handler, KafkaErrors::of, "");
    }

    public ApiHandler<Q> withNote(String text) {
        return new ApiHandler<>(key, minVersion, maxVersion, type, handler, errors, text);
    }

    public ApiHandler<Q> withErrors(Function<Failure, Errors> translation) {
        return new ApiHandler<>(key, minVersion, maxVersion, type, handler, translation, note);
    }

    /** For a request that the client sends to a group or transaction coordinator. */
    public ApiHandler<Q> onCoordinator() {
        return withErrors(KafkaErrors::coordinator);
    }

    public boolean supports(int version) {
        return minVersion <= version && version <= maxVersion;
    }

    /** Calls the handler, and reports its exceptions through the future. */
    public CompletableFuture<? extends ApiMessage> start(KafkaRequest request, ApiMessage body) {
        try {
            CompletableFuture<? extends ApiMessage> response = handler.handle(request, type.cast(body));
            return carriesRecords()
                    ? response
                    : response.thenCompose(built -> Futures.of(() -> charged(request, built)));
        } catch (FailureException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Whether the API is on the data path, which charges its memory as it goes. */
    public boolean carriesRecords() {
        return key == ApiKeys.PRODUCE
                || key == ApiKeys.FETCH
                || key == ApiKeys.SHARE_FETCH
                || key == ApiKeys.SHARE_ACKNOWLEDGE;
    }

    /** A thread may build the responses of many connections before any of them is encoded. */
    private static ApiMessage charged(KafkaRequest request, ApiMessage response) throws FailureException {
        long sizeBytes = response.size(new ObjectSerializationCache(), request.version());
        request.memory().growListingTo(HEAP_PER_ENCODED_BYTE * sizeBytes);
        return response;
    }

    /** Returns the Kafka error for an exception of the handler. */
    public ApiException toException(Throwable thrown) {
        if (Futures.cause(thrown) instanceof ApiException kafka) {
            return kafka;
        }
        Failure failure = Futures.failure(thrown);
        return errors.apply(failure).exception(failure.message());
    }
}
