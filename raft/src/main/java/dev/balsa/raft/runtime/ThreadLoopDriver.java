package dev.balsa.raft.runtime;

import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Runs an event loop on a dedicated platform thread that parks when idle. */
final class ThreadLoopDriver implements LoopDriver {
    private final MonotonicClock clock;
    private final HostFailureListener failures;
    private final Thread thread;
    private volatile @Nullable GroupLoop loop;
    private volatile boolean isParked;
    private volatile boolean isStopping;

    ThreadLoopDriver(String name, MonotonicClock clock, HostFailureListener failures) {
        this.clock = clock;
        this.failures = failures;
        this.thread = Thread.ofPlatform().name(name).unstarted(this::run);
    }

    @Override
    public void start(GroupLoop groupLoop) {
        loop = groupLoop;
        thread.start();
    }

    @Override
    public void wake() {
        if (isParked) {
            isParked = false;
            LockSupport.unpark(thread);
        }
    }

    @Override
    public void stop() {
        isStopping = true;
        LockSupport.unpark(thread);
        if (Thread.currentThread().equals(thread)) {
            return;
        }
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        GroupLoop groupLoop = loop;
        if (groupLoop == null) {
            return;
        }
        try {
            while (!isStopping) {
                if (!groupLoop.iterate(clock.nanos())) {
                    park(groupLoop);
                }
            }
            groupLoop.drainForShutdown();
        } catch (Throwable e) {
            LoopDriver.reportFailure(e, failures);
        }
    }

    private void park(GroupLoop groupLoop) {
        isParked = true;
        // Recheck after setting the flag: work enqueued before that did not trigger a wake-up.
        if (!groupLoop.hasWork() && !isStopping) {
            long waitNanos = groupLoop.wakeUpNanos() - clock.nanos();
            if (waitNanos > 0) {
                LockSupport.parkNanos(this, waitNanos);
            }
        }
        isParked = false;
    }
}
