package dev.balsa.broker.server;

import io.grpc.Server;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits on the calling thread, so its futures are always complete. */
final class BlockingShutdown implements ShutdownWaits {
    private static final Logger LOG = LoggerFactory.getLogger(BlockingShutdown.class);

    @Override
    public CompletableFuture<Boolean> await(ExecutorService executor, Duration timeout) throws InterruptedException {
        return CompletableFuture.completedFuture(executor.awaitTermination(timeout.toMillis(), TimeUnit.MILLISECONDS));
    }

    @Override
    public CompletableFuture<Boolean> await(Server server, Duration timeout) throws InterruptedException {
        return CompletableFuture.completedFuture(server.awaitTermination(timeout.toMillis(), TimeUnit.MILLISECONDS));
    }

    @Override
    public void onFailure(String resource, Throwable cause) {
        LOG.error("Failed to close {}", resource, cause);
    }
}
