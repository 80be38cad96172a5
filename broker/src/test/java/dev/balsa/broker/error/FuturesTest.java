package dev.balsa.broker.error;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.common.error.ErrorReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class FuturesTest {
    /** A client that disconnects cancels its forwarded requests. */
    @Test
    void cancellationIsNotAnInternalError() {
        CompletableFuture<String> forwarded = new CompletableFuture<>();
        CompletableFuture<String> response = forwarded.thenApply(String::strip);
        forwarded.cancel(false);
        assertEquals(
                ErrorReason.COMMIT_TIMEOUT,
                Futures.failure(response.exceptionNow()).reason());
    }

    @Test
    void fullExecutorIsRetriableAndPromisesNoOutcome() {
        CompletableFuture<String> response = CompletableFuture.completedFuture("written")
                .thenApplyAsync(String::strip, _ -> {
                    throw new RejectedExecutionException("full");
                });
        assertEquals(
                ErrorReason.COMMIT_TIMEOUT,
                Futures.failure(response.exceptionNow()).reason());
    }
}
