package dev.balsa.broker.objectstore;

import dev.balsa.log.io.ObjectStoreException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The threads and tasks of one {@link ObjectStorage.Pool}. A task that times out is abandoned but never interrupted,
 * which would close the segment that it reads for all threads. Thread-safe.
 */
final class StorePool {
    private record Job(TimedStore store, CompletableFuture<?> result) {}

    private final ExecutorService executor;
    private final int threads;
    private final Set<Job> queued = new LinkedHashSet<>();
    private final Set<Job> running = new LinkedHashSet<>();

    StorePool(ExecutorService executor, int threads) {
        this.executor = executor;
        this.threads = threads;
    }

    <T extends @Nullable Object> CompletableFuture<T> submit(TimedStore store, ObjectStorage.Task<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Job job = new Job(store, result);
        synchronized (this) {
            if (running.stream().filter(other -> other.store().isAbandoned()).count() >= threads) {
                return CompletableFuture.failedFuture(
                        unavailable("the object store has not responded to earlier requests; check the store"));
            }
            queued.add(job);
        }
        try {
            executor.execute(() -> run(job, task, result));
        } catch (RejectedExecutionException e) {
            abandon(job::equals, unavailable("too many requests are waiting for the object store; retry later"));
        }
        return result;
    }

    private <T extends @Nullable Object> void run(Job job, ObjectStorage.Task<T> task, CompletableFuture<T> result) {
        synchronized (this) {
            if (!queued.remove(job)) {
                return;
            }
            running.add(job);
        }
        try {
            result.complete(task.run(job.store()));
        } catch (IOException | RuntimeException e) {
            result.completeExceptionally(e);
        } catch (SuspendedCall call) {
            job.store().suspend();
            call.whenFailed(() -> {
                result.completeExceptionally(unavailable("the connection to the object store was lost"));
                finish(job);
            });
        } catch (Error e) {
            result.completeExceptionally(e);
            throw e;
        } finally {
            if (!job.store().isCalling()) {
                finish(job);
            }
        }
    }

    private synchronized void finish(Job job) {
        running.remove(job);
    }

    synchronized boolean isIdle() {
        return queued.isEmpty() && running.stream().allMatch(job -> job.store().isAbandoned());
    }

    synchronized boolean hasOverdueCall() {
        return running.stream().anyMatch(job -> job.store().isOverdue());
    }

    /** Also fails the queued tasks, which would otherwise time out one after another, or never start. */
    void abandonOverdue(ObjectStoreException cause) {
        synchronized (this) {
            running.stream().map(Job::store).filter(TimedStore::isOverdue).forEach(store -> store.countTimeout(cause));
        }
        abandon(job -> queued.contains(job) || job.store().isOverdue(), cause);
    }

    /** Fails all tasks without waiting for them. */
    void close() {
        executor.shutdown();
        abandon(_ -> true, unavailable("the broker is stopping"));
    }

    private void abandon(Predicate<Job> which, ObjectStoreException cause) {
        List<Job> jobs = new ArrayList<>();
        synchronized (this) {
            running.stream().filter(which).forEach(jobs::add);
            queued.stream().filter(which).forEach(jobs::add);
            for (Job job : jobs) {
                queued.remove(job);
                job.store().abandon(cause);
            }
        }
        jobs.forEach(job -> job.result().completeExceptionally(cause));
    }

    static ObjectStoreException unavailable(String message) {
        return new ObjectStoreException(ObjectStoreException.Kind.UNAVAILABLE, message);
    }
}
