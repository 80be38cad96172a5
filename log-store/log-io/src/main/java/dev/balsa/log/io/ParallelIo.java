package dev.balsa.log.io;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Applies an I/O task to many files or directories in parallel. Thread-safe; concurrent calls share the threads. */
public final class ParallelIo {
    private static final long IDLE_SECONDS = 5;

    private final int threads;
    /** Threads in addition to the caller's; they exit when idle. */
    private final @Nullable Executor workers;

    /** Processes one item. */
    @FunctionalInterface
    public interface Task<T, R> {
        R apply(T item) throws IOException;
    }

    /**
     * @param threads parallelism including the caller; 1 runs everything in order on the caller, for deterministic
     *     tests
     */
    public ParallelIo(int threads) {
        if (threads < 1) {
            throw new IllegalArgumentException("threads must be at least 1: " + threads);
        }
        this.threads = threads;
        this.workers = threads == 1 ? null : pool(threads - 1);
    }

    private ParallelIo(int threads, @Nullable Executor workers) {
        this.threads = threads;
        this.workers = workers;
    }

    /** Shares these threads, but uses at most {@code maxThreads} of them per call, including the caller. */
    public ParallelIo limitedTo(int maxThreads) {
        return new ParallelIo(Math.clamp(maxThreads, 1, threads), workers);
    }

    private static Executor pool(int count) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                count,
                count,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                Thread.ofPlatform().name("balsa-files-", 0).daemon().factory());
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    public int threads() {
        return threads;
    }

    /** Runs all tasks on the calling thread. */
    public static ParallelIo sequential() {
        return new ParallelIo(1);
    }

    /** Uses one thread per processor. */
    public static ParallelIo perProcessor() {
        return new ParallelIo(Runtime.getRuntime().availableProcessors());
    }

    /**
     * Returns the results in item order. No task is still running when this returns or throws.
     *
     * @throws IOException the failure of the first item that failed
     */
    public <T, R> List<R> map(List<T> items, Task<T, R> task) throws IOException {
        if (workers == null || items.size() < 2) {
            return sequential(items, task);
        }
        Batch<T, R> batch = new Batch<>(items, task);
        for (int i = 1; i < Math.min(threads, items.size()); i++) {
            workers.execute(batch::run);
        }
        batch.run();
        return batch.results();
    }

    private static final class Batch<T, R> {
        private final List<T> items;
        private final Task<T, R> task;
        private final List<CompletableFuture<R>> results;
        private final AtomicInteger next = new AtomicInteger();
        /** Shared, because {@code cancel} would allocate a stack trace for each remaining item. */
        private final CancellationException skipped = new CancellationException();

        private volatile boolean failed;

        Batch(List<T> items, Task<T, R> task) {
            this.items = items;
            this.task = task;
            this.results = items.stream().map(_ -> new CompletableFuture<R>()).toList();
        }

        /** Claims one item at a time rather than equal shares, since slow items are often adjacent. */
        void run() {
            for (int i = next.getAndIncrement(); i < items.size(); i = next.getAndIncrement()) {
                CompletableFuture<R> result = results.get(i);
                if (failed) {
                    result.completeExceptionally(skipped);
                    continue;
                }
                try {
                    result.complete(task.apply(items.get(i)));
                } catch (Throwable thrown) {
                    failed = true;
                    result.completeExceptionally(thrown);
                }
            }
        }

        /** Waits for all started tasks, so that none uses files the caller then closes. Late workers find no items. */
        List<R> results() throws IOException {
            results.forEach(result -> result.handle((_, _) -> true).join());
            List<R> all = new ArrayList<>(items.size());
            for (CompletableFuture<R> result : results) {
                if (result.isCancelled()) {
                    // Cancelled because a later item failed; that failure is thrown below.
                    continue;
                }
                if (result.isCompletedExceptionally()) {
                    throw failure(result.exceptionNow());
                }
                all.add(result.resultNow());
            }
            return all;
        }
    }

    private static <T, R> List<R> sequential(List<T> items, Task<T, R> task) throws IOException {
        List<R> results = new ArrayList<>(items.size());
        for (T item : items) {
            results.add(task.apply(item));
        }
        return results;
    }

    private static IOException failure(Throwable thrown) {
        return switch (thrown) {
            case IOException failed -> failed;
            case RuntimeException failed -> throw failed;
            case Error failed -> throw failed;
            case Throwable failed -> new IOException(failed);
        };
    }
}
