package dev.balsa.chaos.simulated;

import dev.balsa.simulation.engine.EventQueue;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The one core of a simulated process. Each thread has a queue of tasks, and the thread that has used the least time
 * runs its next task, without preemption.
 *
 * <p>A task runs at one instant of the simulation, and is charged for its work as it goes. The charges advance the
 * process's own clock, and the next task starts when the simulation has caught up with that clock.
 */
final class SimulatedCpu {
    /** The speed at which work takes no time. */
    static final int UNLIMITED = Integer.MAX_VALUE;

    private static final class ThreadQueue {
        final Queue<Runnable> tasks = new ArrayDeque<>();
        long usedNanos;
    }

    private final EventQueue queue;
    private final Map<String, ThreadQueue> threads = new LinkedHashMap<>();
    private @Nullable ThreadQueue running;
    private int speedPercent = UNLIMITED;
    private int queuedTasks;
    private long busyUntilNanos;
    private long busyNanos;

    /** A thread that wakes up starts from here, so that it cannot save time by sleeping. */
    private long leastUsedNanos;

    private boolean isScheduled;
    private boolean isSuspended;

    SimulatedCpu(EventQueue queue) {
        this.queue = queue;
    }

    /** @param percent of the core that {@link CpuCosts} describes, or {@link #UNLIMITED} */
    void setSpeed(int percent) {
        speedPercent = percent;
    }

    /** Whether tasks have to queue. That outlasts a limit until the backlog is gone. */
    boolean isLimited() {
        return speedPercent != UNLIMITED || queuedTasks > 0 || aheadUs() > 0;
    }

    /** Returns the monotonic clock of the process. */
    long nowNanos() {
        return Math.max(busyUntilNanos, 1_000 * queue.nowUs());
    }

    /** Returns by how much the process's clock is ahead of the simulation. */
    long aheadUs() {
        return Math.ceilDiv(nowNanos(), 1_000) - queue.nowUs();
    }

    /** Returns the total time that work has taken. */
    long busyNanos() {
        return busyNanos;
    }

    /** Charges the running task for work that takes this long at full speed. */
    void charge(long costNanos) {
        if (speedPercent != UNLIMITED && running != null) {
            long nanos = costNanos * 100 / speedPercent;
            busyUntilNanos = nowNanos() + nanos;
            busyNanos += nanos;
            running.usedNanos += nanos;
        }
    }

    void submit(String threadName, Runnable task) {
        ThreadQueue thread = threads.computeIfAbsent(threadName, _ -> new ThreadQueue());
        thread.usedNanos = Math.max(thread.usedNanos, leastUsedNanos);
        thread.tasks.add(task);
        queuedTasks++;
        schedule();
    }

    /** Starts no task until {@link #resume}. */
    void suspend() {
        isSuspended = true;
    }

    void resume() {
        isSuspended = false;
        schedule();
    }

    void dropTasks() {
        threads.clear();
        queuedTasks = 0;
    }

    private void schedule() {
        if (!isScheduled && !isSuspended && queuedTasks > 0) {
            isScheduled = true;
            queue.in(aheadUs(), this::runNext);
        }
    }

    private void runNext() {
        isScheduled = false;
        ThreadQueue next = isSuspended || aheadUs() > 0 ? null : leastServed();
        if (next != null) {
            // A worker that pauses runs other tasks on its stack.
            ThreadQueue paused = running;
            running = next;
            leastUsedNanos = next.usedNanos;
            queuedTasks--;
            charge(CpuCosts.TASK_NANOS);
            next.tasks.remove().run();
            running = paused;
        }
        schedule();
    }

    private @Nullable ThreadQueue leastServed() {
        ThreadQueue least = null;
        for (ThreadQueue thread : threads.values()) {
            if (!thread.tasks.isEmpty() && (least == null || thread.usedNanos < least.usedNanos)) {
                least = thread;
            }
        }
        return least;
    }
}
