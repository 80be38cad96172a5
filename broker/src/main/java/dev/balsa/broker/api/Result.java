package dev.balsa.broker.api;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The outcome for one partition of a request whose partitions succeed or fail independently. */
public sealed interface Result<T> {
    record Ok<T>(T value) implements Result<T> {}

    record Failed<T>(Failure failure) implements Result<T> {}
    /** Returns the value, or throws the failure. */
    default T orThrow() throws FailureException {
        return switch (this) {
            case Ok<T> ok -> ok.value();
            case Failed<T> failed -> throw failed.failure().toException();
        };
    }

    default CompletableFuture<T> toFuture() {
        return Futures.of(this::orThrow);
    }

    /** Calls exactly one of the two consumers. */
    default void match(Consumer<T> onValue, Consumer<Failure> onFailure) {
        switch (this) {
            case Ok<T> ok -> onValue.accept(ok.value());
            case Failed<T> failed -> onFailure.accept(failed.failure());
        }
    }
}
