package dev.balsa.log.file;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The same work on each of many files or directories, several at a time. Any thread; calls at the same time share the threads. */
public final class SideBySide {
    private static final long IDLE_SECONDS = 5;

    private final int threads;
    /** Besides the caller's. Their threads end when they have had nothing to do for a while. */
    private final @Nullable Executor others;

    /** What is done with one of them. */
    @FunctionalInterface
    public interface Work<T, R> {
        R on(T item) throws IOException;
    }

    /** @param threads the caller's included; one does everything there and in order, as a test with a scripted disk needs it */
    public SideBySide(int threads) {
        if (threads < 1) {
            throw new IllegalArgumentException("threads must be at least 1: " + threads);
        }
        this.threads = threads;
        this.others = threads == 1 ? null : pool(threads - 1);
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

    /** How many go on at a time. */
    public int threads() {
        return threads;
    }

    /** One after the other. */
    public static SideBySide inOrder() {
        return new SideBySide(1);
    }

    /** As many at a time as the machine has processors. */
    public static SideBySide ofMachine() {
        return new SideBySide(Runtime.getRuntime().availableProcessors());
    }

    /**
     * The results in the order of the items. Whether it returns or throws, no work goes on afterwards.
     *
     * @throws IOException if one of them fails: what the first in order has thrown
     */
    public <T, R> List<R> map(List<T> items, Work<T, R> work) throws IOException {
        if (others == null || items.size() < 2) {
            return inOrder(items, work);
        }
        Batch<T, R> batch = new Batch<>(items, work);
        for (int i = 1; i < Math.min(threads, items.size()); i++) {
            others.execute(batch::run);
        }
        batch.run();
        return batch.results();
    }

    private static final class Batch<T, R> {
        private final List<T> items;
        private final Work<T, R> work;
        private final List<CompletableFuture<R>> results;
        private final AtomicInteger next = new AtomicInteger();
        private volatile boolean failed;

        Batch(List<T> items, Work<T, R> work) {
            this.items = items;
            this.work = work;
            this.results = items.stream().map(_ -> new CompletableFuture<R>()).toList();
        }

        /** One at a time and not equal shares, since those that take long often stand next to each other. */
        void run() {
            for (int i = next.getAndIncrement(); i < items.size(); i = next.getAndIncrement()) {
                CompletableFuture<R> result = results.get(i);
                if (failed) {
                    result.cancel(false);
                    continue;
                }
                try {
                    result.complete(work.on(items.get(i)));
                } catch (Throwable thrown) {
                    failed = true;
                    result.completeExceptionally(thrown);
                }
            }
        }

        /** Waits for what others have begun: nothing may go on with files that the caller has given up. Whoever comes later finds nothing. */
        List<R> results() throws IOException {
            results.forEach(one -> one.handle((_, _) -> true).join());
            List<R> all = new ArrayList<>(items.size());
            for (CompletableFuture<R> one : results) {
                if (one.isCancelled()) {
                    // Cancelled because a later item failed; that failure is thrown below.
                    continue;
                }
                if (one.isCompletedExceptionally()) {
                    throw failure(one.exceptionNow());
                }
                all.add(one.resultNow());
            }
            return all;
        }
    }

    private static <T, R> List<R> inOrder(List<T> items, Work<T, R> work) throws IOException {
        List<R> results = new ArrayList<>(items.size());
        for (T item : items) {
            results.add(work.on(item));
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
