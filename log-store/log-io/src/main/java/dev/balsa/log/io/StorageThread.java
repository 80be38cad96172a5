package dev.balsa.log.io;

import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * A platform thread that runs a task repeatedly and parks when idle. It is never interrupted, because an interrupt
 * during file I/O closes the channel for all threads.
 */
public final class StorageThread {
    /** Parks the thread without a timeout. */
    public static final long UNTIL_WOKEN = Long.MAX_VALUE;

    private final Thread thread;
    private final LongSupplier work;
    private volatile boolean wakeRequested;
    private volatile boolean parked;
    private volatile boolean stopping;

    /** @param work returns nanoseconds to wait, 0 to continue immediately, or {@link #UNTIL_WOKEN} */
    public StorageThread(String name, LongSupplier work) {
        this.work = work;
        this.thread = Thread.ofPlatform().name(name).daemon(false).unstarted(this::run);
    }

    public void start() {
        thread.start();
    }

    /** Makes the task run again soon. Cheap while the thread is busy. */
    public void wake() {
        if (!wakeRequested) {
            // Written only if needed: it costs a fence, and this is called for every write.
            wakeRequested = true;
        }
        if (parked) {
            // Waking takes a while; clearing the flag saves later callers a redundant unpark.
            parked = false;
            LockSupport.unpark(thread);
        }
    }

    private void run() {
        while (!stopping) {
            wakeRequested = false;
            long wait = work.getAsLong();
            if (wait <= 0) {
                continue;
            }
            parked = true;
            // Checked after setting parked, so that a concurrent wake-up is not lost.
            if (!wakeRequested && !stopping) {
                if (wait == UNTIL_WOKEN) {
                    LockSupport.park(this);
                } else {
                    LockSupport.parkNanos(this, wait);
                }
            }
            parked = false;
        }
    }

    /** Lets the current step finish and joins the thread. */
    public void stop() {
        stopping = true;
        LockSupport.unpark(thread);
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
