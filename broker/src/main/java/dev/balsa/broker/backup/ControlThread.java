package dev.balsa.broker.backup;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** The broker's control thread. It drops tasks during shutdown. */
@FunctionalInterface
public interface ControlThread extends Executor {
    void schedule(Runnable task, long delayNanos);

    @Override
    default void execute(Runnable task) {
        schedule(task, 0);
    }

    /** Returns a future that completes on this thread. */
    default CompletableFuture<Void> delay(long delayMs) {
        var due = new CompletableFuture<Void>();
        schedule(() -> due.complete(null), TimeUnit.MILLISECONDS.toNanos(delayMs));
        return due;
    }

    /** Returns a future that succeeds or fails like the given one, but on this thread. */
    default <T> CompletableFuture<T> adopt(CompletableFuture<T> future) {
        return future.whenCompleteAsync((_, _) -> {}, this);
    }
}
