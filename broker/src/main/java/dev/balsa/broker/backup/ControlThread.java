package dev.balsa.broker.backup;

import dev.balsa.broker.error.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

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

    /** Starts an operation on this thread. */
    default <T> CompletableFuture<T> start(Futures.Start<T> operation) {
        return CompletableFuture.completedFuture(operation).thenComposeAsync(Futures::attempt, this);
    }

    /** Starts an operation for each item on this thread, {@code width} at a time, and stops after a failure. */
    default <T, R> CompletableFuture<List<R>> inBatches(
            List<T> items, int width, Function<T, CompletableFuture<R>> operation) {
        List<R> results = new ArrayList<>();
        CompletableFuture<?> previous = CompletableFuture.completedFuture(null);
        for (int from = 0; from < items.size(); from += width) {
            List<T> batch = items.subList(from, Math.min(items.size(), from + width));
            previous = previous.thenComposeAsync(
                            _ -> Futures.all(batch.stream().map(operation).toList()), this)
                    .thenAccept(results::addAll);
        }
        return adopt(previous.thenApply(_ -> results));
    }

    /** Returns a future that succeeds or fails like the given one, but on this thread. */
    default <T> CompletableFuture<T> adopt(CompletableFuture<T> future) {
        return future.whenCompleteAsync((_, _) -> {}, this);
    }
}
