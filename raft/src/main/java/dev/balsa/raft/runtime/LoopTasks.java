package dev.balsa.raft.runtime;

import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Drives one loop by tasks on a thread that has other work, too. Each turn is a task: what that thread has received until then is in
 * the turn, and what the turn leaves for that thread to send goes before the next one.
 */
final class LoopTasks implements LoopDriver {
    private static final long LEAST_STRETCH_NANOS = 5_000_000L;
    private static final long MOST_STRETCH_NANOS = 50_000_000L;

    private final ScheduledExecutorService executor;
    private final MonotonicClock clock;
    private final HostFailureListener failures;
    private final CountDownLatch ended = new CountDownLatch(1);
    /** Whoever clears it owes the loop a turn. Never set after the end, so that nobody asks an executor that may be gone. */
    private final AtomicBoolean isResting = new AtomicBoolean();

    private volatile @Nullable Thread thread;
    private volatile boolean isStopping;

    // The executor's thread.
    private @Nullable GroupLoop loop;
    private @Nullable Future<?> alarm;
    private long stretchEndNanos;

    /** @param executor has one thread, and takes tasks until {@link #stop} has returned */
    LoopTasks(ScheduledExecutorService executor, MonotonicClock clock, HostFailureListener failures) {
        this.executor = executor;
        this.clock = clock;
        this.failures = failures;
    }

    @Override
    public void start(GroupLoop body) {
        executor.execute(() -> {
            thread = Thread.currentThread();
            loop = body;
            beginStretch(clock.nanos());
        });
    }

    @Override
    public void wake() {
        if (isResting.get() && isResting.compareAndSet(true, false)) {
            executor.execute(this::turn);
        }
    }

    @Override
    public void stop() {
        isStopping = true;
        wake();
        if (Thread.currentThread().equals(thread)) {
            return;
        }
        try {
            ended.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Turns follow each other for a stretch only. Netty runs tasks for up to a second, an election timeout, before it looks at its sockets
     * again; a task that is scheduled comes after that look.
     */
    private void giveWay(long nowNanos) {
        var _ = executor.schedule(() -> beginStretch(nowNanos), 0, TimeUnit.NANOSECONDS);
    }

    /** It is as long as the other work took: busy connections must not bring more than the loop gets the time for. */
    private void beginStretch(long gaveWayNanos) {
        long nowNanos = clock.nanos();
        stretchEndNanos = nowNanos + Math.clamp(nowNanos - gaveWayNanos, LEAST_STRETCH_NANOS, MOST_STRETCH_NANOS);
        turn();
    }

    private void turn() {
        GroupLoop body = Objects.requireNonNull(loop);
        try {
            long nowNanos = clock.nanos();
            if (isStopping) {
                body.lastTurns();
                end();
            } else if (nowNanos - stretchEndNanos >= 0) {
                giveWay(nowNanos);
            } else if (body.turn(nowNanos)) {
                executor.execute(this::turn);
            } else {
                rest(body);
            }
        } catch (Throwable e) {
            end();
            LoopDriver.reportDeath(e, failures);
        }
    }

    private void rest(GroupLoop body) {
        if (alarm == null) {
            alarm = executor.schedule(this::ring, body.nextTickNanos() - clock.nanos(), TimeUnit.NANOSECONDS);
        }
        isResting.set(true);
        // Looked at again after the announcement: what came in before it woke nobody.
        if (body.hasWork() || isStopping) {
            wake();
        }
    }

    private void ring() {
        alarm = null;
        wake();
    }

    private void end() {
        if (alarm != null) {
            alarm.cancel(false);
        }
        ended.countDown();
    }
}
