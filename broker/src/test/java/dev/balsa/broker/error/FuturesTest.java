package dev.balsa.broker.error;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.common.error.ErrorReason;
import java.util.concurrent.CompletableFuture;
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
}
