package dev.balsa.mirror;

import dev.balsa.client.InterruptedClientException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** Runs each task on a thread, which holds one lock except while it waits. The creating thread is the first task. */
public final class ThreadScheduler implements Scheduler, AutoCloseable {
    /** Fair, so that the task that reads records cannot starve the one that reports. */
    private final ReentrantLock turn = new ReentrantLock(true);

    private final ExecutorService threads = Executors.newCachedThreadPool(
            Thread.ofPlatform().name("balsa-mirror-", 0).daemon().factory());

    public ThreadScheduler() {
        turn.lock();
    }

    @Override
    public long nowMs() {
        return SYSTEM.nowMs();
    }

    @Override
    public long wallMs() {
        return SYSTEM.wallMs();
    }

    @Override
    public void start(Runnable task) {
        threads.execute(() -> {
            turn.lock();
            try {
                task.run();
            } finally {
                turn.unlock();
            }
        });
    }

    @Override
    public void await(CompletableFuture<?> future, long timeoutMs) {
        turn.unlock();
        try {
            future.get(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException _) {
            // The caller examines the future.
        } catch (InterruptedException e) {
            throw new InterruptedClientException("the mirror was interrupted", e);
        } finally {
            turn.lock();
        }
    }

    /** Lets other tasks run during a blocking call, which must not touch their state. */
    <T> T blocking(Supplier<T> call) {
        turn.unlock();
        try {
            return call.get();
        } finally {
            turn.lock();
        }
    }

    @Override
    public void close() {
        threads.shutdown();
        turn.unlock();
    }
}
