package dev.balsa.client.net;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A multi-producer task queue for the thread that owns a client's state. In-flight requests bound its size: each
 * response adds one task.
 */
public final class Inbox implements Executor {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean awake = new AtomicBoolean();
    private final WaitStrategy waitStrategy;
    private volatile @Nullable Thread waiter;

    /** Creates an inbox whose owner parks while waiting. */
    public Inbox() {
        this(WaitStrategy.PARKED);
    }

    public Inbox(WaitStrategy waitStrategy) {
        this.waitStrategy = waitStrategy;
    }

    /** Enqueues a task and wakes the owner. */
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
                waitStrategy.wake(thread);
            }
        }
    }

    /** Runs the queued tasks and returns whether there were any. Owner thread only. */
    public boolean drain() {
        // Clear the flag before draining, so that a concurrently added task still wakes the next await.
        awake.set(false);
        boolean any = false;
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
            any = true;
        }
        return any;
    }

    /** Blocks until a task, {@link #wake}, an interrupt (the flag stays set) or the timeout. Owner thread only. */
    public void await(long timeoutMs) {
        long remainingNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(0, timeoutMs));
        long deadlineNanos = System.nanoTime() + remainingNanos;
        waiter = Thread.currentThread();
        try {
            // Run at least once, or a busy owner would never service its sockets.
            do {
                waitStrategy.await(awake.get() ? 0 : remainingNanos);
                remainingNanos = deadlineNanos - System.nanoTime();
            } while (remainingNanos > 0
                    && !awake.get()
                    && !Thread.currentThread().isInterrupted());
        } finally {
            waiter = null;
        }
    }
}
