package dev.balsa.broker.backup.restore;

import dev.balsa.broker.backup.ControlThread;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStoreFailures;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/** Runs the small, repeatable tasks of a restore. Futures complete on the control thread. */
abstract class RestoreTasks {
    /** Enough to keep the store's pool busy. Nested loops multiply it. */
    static final int PARALLELISM = 4;

    /** A store that fails only some requests may well recover, so it gets about a minute. */
    private static final int MAX_UNREADABLE_ATTEMPTS = 30;

    /** Blocks, as {@link ObjectStorage.Task} does. */
    interface StoreTask<T> {
        T run(RestoreStore store) throws IOException;
    }

    private final RestoreDependencies dependencies;
    private final ControlThread thread;
    private final StoredBackupJob job;
    private final boolean writes;

    /** @param writes as in {@link RestoreStore} */
    RestoreTasks(RestoreDependencies dependencies, StoredBackupJob job, boolean writes) {
        this.dependencies = dependencies;
        this.thread = dependencies.thread();
        this.job = job;
        this.writes = writes;
    }

    /** Runs a task, and decides whether to repeat it after a failure. */
    abstract <T> CompletableFuture<T> run(Futures.Start<T> task);

    final <T> CompletableFuture<T> onStore(StoreTask<T> task) {
        ObjectStorage objects = dependencies.objects();
        String staging = objects.keys().staging(job);
        var unreadable = new AtomicInteger();
        return run(() -> objects.read(
                        ObjectStorage.Pool.BACKUP,
                        job.getRestore().getSourceUrl(),
                        (source, own) -> task.run(new RestoreStore(
                                source, own, staging, writes, job.getManifest().getContents())))
                .exceptionallyCompose(error -> {
                    Failure failure = ObjectStoreFailures.of(error);
                    boolean isLost = ObjectStoreFailures.isUnreadable(error)
                            && unreadable.incrementAndGet() > MAX_UNREADABLE_ATTEMPTS;
                    return Futures.failed(isLost ? Failure.of(ErrorReason.OBJECT_CORRUPT, failure.message()) : failure);
                }));
    }

    /**
     * Fails for good if the cluster has never been able to write to an object store.
     *
     * @param purpose completes "the cluster needs an object store to"
     */
    final CompletableFuture<Boolean> requireOwnStore(String purpose) {
        return run(
                () -> dependencies
                        .objects()
                        .submit(
                                ObjectStorage.Pool.BACKUP,
                                _ -> !dependencies.objects().url().isEmpty())
                        .handle((hasStore, error) -> error == null && hasStore)
                        .thenCompose(
                                isUsable -> isUsable
                                                || !dependencies
                                                        .metadata()
                                                        .image()
                                                        .backups()
                                                        .storeId()
                                                        .isEmpty()
                                        ? CompletableFuture.completedFuture(true)
                                        : Futures.failed(
                                                ErrorReason.INVALID_CONFIG,
                                                "the cluster needs an object store that it can write, to "
                                                        + purpose
                                                        + "; set object.store.url to one on every node, and pass the store of the backup with --from")));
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
