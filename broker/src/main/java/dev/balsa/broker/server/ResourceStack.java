package dev.balsa.broker.server;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;

/**
 * Closes resources in reverse order of registration. Continues after a failure, since the remaining resources may hold
 * unwritten data. Not thread-safe.
 */
final class ResourceStack implements AutoCloseable {
    /** A cleanup action that waits. */
    interface Closing {
        CompletableFuture<?> close(ShutdownWaits shutdown) throws Exception;
    }

    private record Resource(String name, Closing closing) {}

    private final Deque<Resource> resources = new ArrayDeque<>();

    /** @param name identifies the resource in log messages */
    <T extends AutoCloseable> T add(String name, T resource) {
        onClose(name, resource);
        return resource;
    }

    /** Registers a cleanup action. */
    void onClose(String name, AutoCloseable closing) {
        awaitOnClose(name, _ -> {
            closing.close();
            return CompletableFuture.completedFuture(null);
        });
    }

    /** Registers a cleanup action that has to complete before the next one begins. */
    void awaitOnClose(String name, Closing closing) {
        resources.push(new Resource(name, closing));
    }

    /** The future completes once all resources are closed. */
    CompletableFuture<?> close(ShutdownWaits shutdown) {
        Resource resource = resources.poll();
        if (resource == null) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<?> closed;
        try {
            closed = resource.closing().close(shutdown);
        } catch (Exception e) {
            closed = CompletableFuture.failedFuture(e);
        }
        return closed.exceptionally(thrown -> {
                    shutdown.onFailure(resource.name(), thrown);
                    return null;
                })
                .thenCompose(_ -> close(shutdown));
    }

    /** Blocks until all resources are closed. */
    @Override
    public void close() {
        close(new BlockingShutdown()).join();
    }
}
