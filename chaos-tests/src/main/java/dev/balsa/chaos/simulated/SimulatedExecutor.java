package dev.balsa.chaos.simulated;

import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An executor that runs each task as an event of a simulated process. Callers must not block on a task, since there is
 * only one thread.
 */
final class SimulatedExecutor extends ThreadlessExecutor implements ScheduledExecutorService {
    private final SimulatedThreads.Worker worker;
    private final LongSupplier delayUs;
    private int queued;

    /** @param delayUs delay before a task runs; tasks with equal delays run in submission order */
    SimulatedExecutor(SimulatedThreads.Worker worker, LongSupplier delayUs) {
        this.worker = worker;
        this.delayUs = delayUs;
    }

    @Override
    public void execute(Runnable task) {
        requireOpen();
        enqueue(delayUs.getAsLong(), task);
    }

    private void enqueue(long waitUs, Runnable task) {
        queued++;
        worker.in(waitUs, () -> {
            queued--;
            task.run();
        });
    }

    @Override
    public boolean isTerminated() {
        return isShutdown() && queued == 0;
    }

    private void requireOpen() {
        if (isShutdown()) {
            throw new RejectedExecutionException("shut down");
        }
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return schedule(Executors.callable(task), delay, unit);
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        requireOpen();
        Task<V> scheduled = new Task<>(task);
        if (delay > 0) {
            worker.in(unit.toMicros(delay), scheduled::fire);
        } else {
            // The shutdown of a real timer drops only the tasks that are not due yet.
            enqueue(0, scheduled);
        }
        return scheduled;
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long first, long period, TimeUnit unit) {
        return scheduleWithFixedDelay(task, first, period, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long first, long pause, TimeUnit unit) {
        requireOpen();
        Task<@Nullable Void> periodic = new Task<>(() -> null);
        repeat(periodic, task, unit.toMicros(first), unit.toMicros(pause));
        return periodic;
    }

    private void repeat(Task<@Nullable Void> periodic, Runnable task, long delayUs, long pauseUs) {
        worker.in(delayUs, () -> {
            if (!periodic.isCancelled() && !isShutdown()) {
                task.run();
                repeat(periodic, task, pauseUs, pauseUs);
            }
        });
    }

    private final class Task<V extends @Nullable Object> extends FutureTask<V> implements ScheduledFuture<V> {
        Task(Callable<V> work) {
            super(work);
        }

        void fire() {
            if (!isShutdown()) {
                run();
            }
        }

        @Override
        protected void setException(Throwable thrown) {
            super.setException(thrown);
            switch (thrown) {
                case RuntimeException unchecked -> throw unchecked;
                case Error error -> throw error;
                default -> throw new IllegalStateException(thrown);
            }
        }

        @Override
        public long getDelay(TimeUnit unit) {
            throw new UnsupportedOperationException("not supported in simulation");
        }

        @Override
        public int compareTo(Delayed other) {
            throw new UnsupportedOperationException("not supported in simulation");
        }
    }
}
