package dev.balsa.broker.backup.restore;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.backup.ControlThread;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStoreFailures;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/** Runs the small, repeatable tasks of a restore. Futures complete on the control thread. */
abstract class RestoreTasks {
    /** Enough to keep the store's pool busy. Nested loops multiply it. */
    static final int PARALLELISM = 4;

    private final ObjectStorage objects;
    private final ControlThread thread;

    RestoreTasks(RestoreDependencies dependencies) {
        this.objects = dependencies.objects();
        this.thread = dependencies.thread();
    }

    /** Runs a task, and decides whether to repeat it after a failure. */
    abstract <T> CompletableFuture<T> run(Futures.Start<T> task);

    final <T> CompletableFuture<T> onStore(ObjectStorage.Task<T> task) {
        return run(() -> objects.submit(ObjectStorage.Pool.BACKUP, task)
                .exceptionallyCompose(error -> Futures.failed(ObjectStoreFailures.of(error))));
    }

    /** Starts the actions in order, on the control thread, and none after a failure. */
    final <T> CompletableFuture<Void> forEach(
            List<T> items, int parallelism, Function<T, CompletableFuture<?>> action) {
        var done = new CompletableFuture<Void>();
        Iterator<T> remaining = items.iterator();
        thread.execute(new Runnable() {
            private int running;

            @Override
            public void run() {
                while (!done.isDone() && running < parallelism && remaining.hasNext()) {
                    running++;
                    var _ = Futures.attempt(() -> action.apply(remaining.next()).thenAccept(_ -> {}))
                            .whenCompleteAsync(
                                    (_, error) -> {
                                        running--;
                                        if (error != null) {
                                            done.completeExceptionally(error);
                                        }
                                        run();
                                    },
                                    thread);
                }
                if (running == 0) {
                    done.complete(null);
                }
            }
        });
        return done;
    }

    /** Splits a list into runs that end as soon as their weight reaches the limit. */
    static <T> List<List<T>> batches(List<T> items, ToIntFunction<T> weight, int limit) {
        List<List<T>> batches = new ArrayList<>();
        int filled = limit;
        for (T item : items) {
            if (filled >= limit) {
                batches.add(new ArrayList<>());
                filled = 0;
            }
            batches.getLast().add(item);
            filled += weight.applyAsInt(item);
        }
        return batches;
    }
}
