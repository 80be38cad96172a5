package dev.balsa.broker.server;

import io.grpc.Server;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;

/**
 * Performs the waits of a shutdown. A process blocks in them, whereas the simulator returns and completes them later.
 * Each future tells whether the resource terminated within the timeout.
 */
public interface ShutdownWaits {
    CompletableFuture<Boolean> await(ExecutorService executor, Duration timeout) throws InterruptedException;

    CompletableFuture<Boolean> await(Server server, Duration timeout) throws InterruptedException;

    /** Reports a resource that failed to close. The shutdown continues with the next one. */
    void onFailure(String resource, Throwable cause);
}
