package dev.balsa.broker.api.produce;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;

/**
 * Runs one caller's tasks in order: expensive ones on a shared pool, and cheap ones on the calling thread unless an
 * earlier task is unfinished. A sequence has at most one task in the pool, so callers take turns. Tasks must not throw,
 * and calls of {@link #add} must not be concurrent.
 */
final class TaskSequence {
    private final Executor pool;
    /** The first task stays here while it runs. */
    private final ArrayDeque<Runnable> unfinished = new ArrayDeque<>();

    TaskSequence(Executor pool) {
        this.pool = pool;
    }

    void add(boolean isExpensive, Runnable task) {
        synchronized (this) {
            if (!unfinished.isEmpty()) {
                unfinished.add(task);
                return;
            }
            if (isExpensive) {
                unfinished.add(task);
            }
        }
        if (isExpensive) {
            schedule();
        } else {
            task.run();
        }
    }

    private void schedule() {
        pool.execute(() -> {
            if (runFirst()) {
                schedule();
            }
        });
    }

    /** Returns whether more tasks are waiting. */
    private boolean runFirst() {
        Runnable task;
        synchronized (this) {
            task = unfinished.element();
        }
        task.run();
        synchronized (this) {
            unfinished.remove();
            return !unfinished.isEmpty();
        }
    }
}
