package dev.balsa.kafka.admin;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.kafka.protocol.KafkaErrors;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** The outcome of one item of an admin request, whose items succeed or fail independently. */
final class AdminErrors {
    private AdminErrors() {}

    static <T> CompletableFuture<ApiError> of(Futures.Start<T> operation) {
        return of(operation, KafkaErrors::controller);
    }

    static <T> CompletableFuture<ApiError> of(Futures.Start<T> operation, Function<Failure, Errors> translation) {
        return Futures.attempt(operation).handle((_, thrown) -> {
            if (thrown == null) {
                return ApiError.NONE;
            }
            if (Futures.cause(thrown) instanceof ApiException kafka) {
                return ApiError.fromThrowable(kafka);
            }
            Failure failure = Futures.failure(thrown);
            return new ApiError(translation.apply(failure), failure.message());
        });
    }
}
