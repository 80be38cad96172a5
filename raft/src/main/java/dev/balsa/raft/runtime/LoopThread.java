package dev.balsa.raft.runtime;

import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Drives one loop on a platform thread that parks when there is nothing to do. */
final class LoopThread implements LoopDriver {
    private final MonotonicClock clock;
    private final HostFailureListener failures;
    private final Thread thread;
    private volatile @Nullable GroupLoop loop;
    private volatile boolean isParked;
    private volatile boolean isStopping;

    LoopThread(String name, MonotonicClock clock, HostFailureListener failures) {
        this.clock = clock;
        this.failures = failures;
        this.thread = Thread.ofPlatform().name(name).unstarted(this::run);
    }

    @Override
    public void start(GroupLoop body) {
        loop = body;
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
        GroupLoop body = loop;
        if (body == null) {
            return;
        }
        try {
            while (!isStopping) {
                if (!body.turn(clock.nanos())) {
                    park(body);
                }
            }
            body.lastTurns();
        } catch (Throwable e) {
            LoopDriver.reportDeath(e, failures);
        }
    }

    private void park(GroupLoop body) {
        isParked = true;
        // Looked at again after the announcement: what came in before it woke nobody.
        if (!body.hasWork() && !isStopping) {
            long waitNanos = body.nextTickNanos() - clock.nanos();
            if (waitNanos > 0) {
                LockSupport.parkNanos(this, waitNanos);
            }
        }
        isParked = false;
    }
}
