package dev.balsa.common.concurrent;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Runs tasks one at a time, in order, on the submitting threads. A task submitted while another is running is
 * queued and run by the thread that is already draining the queue, so submitting never blocks.
 */
public final class SerialExecutor implements Executor {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean draining = new AtomicBoolean();
    private final Consumer<Throwable> onError;

    /** @param onError receives what a task throws, after which the next task runs */
    public SerialExecutor(Consumer<Throwable> onError) {
        this.onError = onError;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        // The loop picks up a task that was added between the last poll and the reset of the flag.
        while (!tasks.isEmpty() && draining.compareAndSet(false, true)) {
            try {
                drain();
            } finally {
                draining.set(false);
            }
        }
    }

    private void drain() {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                onError.accept(e);
            }
        }
    }
}
