package dev.balsa.raft.runtime;

import java.lang.System.Logger.Level;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Runs an event loop on a shared executor thread, one task per iteration. An iteration sees all messages that thread
 * has received, and its outgoing messages are sent before the next iteration.
 */
final class LoopDriver {
    private static final long MIN_SLICE_NANOS = 5_000_000L;
    private static final long MAX_SLICE_NANOS = 50_000_000L;

    private final ScheduledExecutorService executor;
    private final MonotonicClock clock;
    private final HostFailureListener failures;
    private final CountDownLatch terminated = new CountDownLatch(1);
    /**
     * The thread that clears this flag must schedule an iteration. Never set after termination, when the executor may
     * be shut down.
     */
    private final AtomicBoolean isIdle = new AtomicBoolean();

    private volatile @Nullable Thread thread;
    private volatile boolean isStopping;

    // Accessed only on the executor's thread.
    private @Nullable GroupLoop loop;
    private @Nullable Future<?> tickTimer;
    private long tickTimerNanos;
    private long sliceEndNanos;

    /** @param executor single-threaded; must accept tasks until {@link #stop} returns */
    LoopDriver(ScheduledExecutorService executor, MonotonicClock clock, HostFailureListener failures) {
        this.executor = executor;
        this.clock = clock;
        this.failures = failures;
    }

    /** Call once. Work queued earlier is preserved. */
    void start(GroupLoop groupLoop) {
        executor.execute(() -> {
            thread = Thread.currentThread();
            loop = groupLoop;
            beginSlice(clock.nanos());
        });
    }

    /** Called from any thread after enqueuing work. Never runs the loop inline, and is cheap while the loop is busy. */
    void wake() {
        if (isIdle.get() && isIdle.compareAndSet(true, false)) {
            executor.execute(this::iterate);
        }
    }

    /** Waits for the loop's last iteration, unless called on its own thread. Idempotent. */
    void stop() {
        isStopping = true;
        wake();
        if (Thread.currentThread().equals(thread)) {
            return;
        }
        try {
            terminated.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Ends a time slice. Netty runs tasks for up to a second (an election timeout) before polling its sockets, but a
     * scheduled task runs after that poll.
     */
    private void yieldThread(long nowNanos) {
        var _ = executor.schedule(() -> beginSlice(nowNanos), 0, TimeUnit.NANOSECONDS);
    }

    /** A slice lasts as long as the other work took, so that busy connections cannot outpace the loop. */
    private void beginSlice(long yieldedAtNanos) {
        long nowNanos = clock.nanos();
        sliceEndNanos = nowNanos + Math.clamp(nowNanos - yieldedAtNanos, MIN_SLICE_NANOS, MAX_SLICE_NANOS);
        iterate();
    }

    private void iterate() {
        GroupLoop groupLoop = Objects.requireNonNull(loop);
        try {
            long nowNanos = clock.nanos();
            if (isStopping) {
                groupLoop.drainForShutdown();
                end();
            } else if (nowNanos - sliceEndNanos >= 0) {
                yieldThread(nowNanos);
            } else if (groupLoop.iterate(nowNanos)) {
                executor.execute(this::iterate);
            } else {
                becomeIdle(groupLoop);
            }
        } catch (Throwable e) {
            end();
            reportFailure(e);
        }
    }

    /** Fails the host. Otherwise the groups of a dead loop would appear reachable to their peers forever. */
    private void reportFailure(Throwable cause) {
        String message = "the event loop on " + Thread.currentThread().getName() + " died";
        System.getLogger(LoopDriver.class.getName()).log(Level.ERROR, message, cause);
        failures.onHostFailed(message + ": " + cause);
    }

    private void becomeIdle(GroupLoop groupLoop) {
        long dueNanos = groupLoop.wakeUpNanos();
        if (tickTimer == null || dueNanos != tickTimerNanos) {
            cancelTickTimer();
            tickTimerNanos = dueNanos;
            tickTimer = executor.schedule(this::onTickTimer, dueNanos - clock.nanos(), TimeUnit.NANOSECONDS);
        }
        isIdle.set(true);
        // Recheck after setting the flag: work enqueued before that did not trigger a wake-up.
        if (groupLoop.hasWork() || isStopping) {
            wake();
        }
    }

    private void onTickTimer() {
        tickTimer = null;
        wake();
    }

    private void cancelTickTimer() {
        if (tickTimer != null) {
            tickTimer.cancel(false);
        }
    }

    private void end() {
        cancelTickTimer();
        terminated.countDown();
    }
}
