package dev.balsa.client.net;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Tasks for the thread that owns a client's state, put in by any thread. Its size is bounded by what is under way: each call
 * puts in one task when it ends, each stream one for each answer.
 */
public final class Inbox implements Executor {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean awake = new AtomicBoolean();
    private final Waiting waiting;
    private volatile @Nullable Thread waiter;

    /** For an owner that sleeps while it waits. */
    public Inbox() {
        this(Waiting.PARKED);
    }

    public Inbox(Waiting waiting) {
        this.waiting = waiting;
    }

    /** Puts in a task and wakes the owner. */
    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        wake();
    }

    /** Ends the current or next {@link #await}. */
    public void wake() {
        if (awake.compareAndSet(false, true)) {
            Thread thread = waiter;
            if (thread != null) {
                waiting.wake(thread);
            }
        }
    }

    /** Owner only: runs what has been put in. Returns whether there was anything. */
    public boolean drain() {
        // Before the first poll: a task put in after the last one must make the next await return at once.
        awake.set(false);
        boolean any = false;
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
            any = true;
        }
        return any;
    }

    /** Owner only: waits until {@link #wake}, a task, an interrupt (whose flag stays), or the end of the time. */
    public void await(long timeoutMs) {
        long restNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(0, timeoutMs));
        long deadlineNanos = System.nanoTime() + restNanos;
        waiter = Thread.currentThread();
        try {
            // Once at least: an owner that always has something to do would never get to its sockets.
            do {
                waiting.await(awake.get() ? 0 : restNanos);
                restNanos = deadlineNanos - System.nanoTime();
            } while (restNanos > 0 && !awake.get() && !Thread.currentThread().isInterrupted());
        } finally {
            waiter = null;
        }
    }
}
