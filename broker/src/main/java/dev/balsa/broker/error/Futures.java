package dev.balsa.broker.error;

import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Operations on futures that fail with {@link FailureException}. */
public final class Futures {
    private static final Logger LOG = LoggerFactory.getLogger(Futures.class);

    private Futures() {}

    public static <T> CompletableFuture<T> failed(Failure failure) {
        return CompletableFuture.failedFuture(failure.toException());
    }

    public static <T> CompletableFuture<T> failed(ErrorReason reason, String message) {
        return failed(Failure.of(reason, message));
    }

    /** Starts an operation that may reject its request before it returns a future. */
    public interface Start<T> {
        CompletableFuture<T> start() throws FailureException;
    }

    /** Returns the future of the operation, or one that has failed with what starting it threw. */
    public static <T> CompletableFuture<T> attempt(Start<T> operation) {
        try {
            return operation.start();
        } catch (FailureException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Computes a value, or rejects its request. */
    public interface Computation<T> {
        T compute() throws FailureException;
    }

    /** Returns a future that is complete with the value, or has failed with what computing it threw. */
    public static <T> CompletableFuture<T> of(Computation<T> computation) {
        return attempt(() -> CompletableFuture.completedFuture(computation.compute()));
    }

    /** Completes with all values in order, or fails if any future fails. */
    public static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> futures) {
        return allDone(futures)
                .thenApply(_ -> futures.stream().map(CompletableFuture::join).toList());
    }

    /** Completes once all futures are done, and fails if any of them has failed. */
    public static CompletableFuture<Void> allDone(List<? extends CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
    }

    /** Unwraps the {@link CompletionException}s that dependent stages add. */
    public static Throwable cause(@Nullable Throwable thrown) {
        Throwable cause = thrown == null ? new IllegalStateException("a request completed without a result") : thrown;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    /** Returns the error to report to a client. An unexpected exception is logged and reported without details. */
    public static Failure failure(@Nullable Throwable thrown) {
        Throwable cause = cause(thrown);
        if (cause instanceof FailureException expected) {
            return expected.failure();
        }
        if (cause instanceof CancellationException) {
            return Failure.of(ErrorReason.COMMIT_TIMEOUT, "the request was cancelled; its outcome is unknown");
        }
        if (cause instanceof RejectedExecutionException) {
            // Not THROTTLED, because an earlier stage of the request may have written.
            return Failure.of(
                    ErrorReason.COMMIT_TIMEOUT,
                    "the broker has too many requests in progress, or is stopping; the outcome is unknown, so retry");
        }
        LOG.error("Unexpected error while handling a request", cause);
        return Failure.of(
                ErrorReason.INTERNAL, "internal broker error; see the broker log for the cause and report it");
    }

    /** Returns {@code source}, which is cancelled when {@code dependent} is. */
    public static <T> CompletableFuture<T> cancelling(CompletableFuture<?> dependent, CompletableFuture<T> source) {
        var _ = dependent.whenComplete((_, _) -> {
            if (dependent.isCancelled()) {
                source.cancel(false);
            }
        });
        return source;
    }
}
