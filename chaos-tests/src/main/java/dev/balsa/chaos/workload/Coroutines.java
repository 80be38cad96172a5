package dev.balsa.chaos.workload;

import dev.balsa.mirror.Scheduler;
import dev.balsa.simulation.engine.InvariantViolation;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking tasks on an event loop. Each task has a thread, which runs only while an event of that loop waits
 * for it, so a simulation stays deterministic. An exception of a task is thrown by that event.
 */
final class Coroutines implements Scheduler {
    private static final long EPOCH_MS = 1_700_000_000_000L;

    private final ClientProcess process;
    private final Set<Task> tasks = new LinkedHashSet<>();
    private final Semaphore suspended = new Semaphore(0);
    private @Nullable Task current;
    private @Nullable Throwable failure;
    private long pausedUntilMs;
    private boolean isKilled;

    /** Unwinds the stack of a task. */
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1L;

        Killed() {
            super(null, null, false, false);
        }
    }

    private static final class Task {
        final Semaphore resumed = new Semaphore(0);

        /** Tells the timeout or future of an earlier wait from that of the current one. */
        long steps;
    }

    Coroutines(ClientProcess process) {
        this.process = process;
    }

    @Override
    public long nowMs() {
        return process.nowMs();
    }

    @Override
    public long wallMs() {
        return EPOCH_MS + nowMs();
    }

    @Override
    public void start(Runnable body) {
        if (!isKilled) {
            Task task = new Task();
            tasks.add(task);
            Thread.startVirtualThread(() -> run(task, body));
            wake(task, task.steps, 0);
        }
    }

    private void run(Task task, Runnable body) {
        try {
            task.resumed.acquireUninterruptibly();
            requireAlive();
            body.run();
        } catch (RuntimeException | Error e) {
            failure = isKilled ? null : e;
        } finally {
            tasks.remove(task);
            suspended.release();
        }
    }

    @Override
    public void await(CompletableFuture<?> future, long timeoutMs) {
        requireAlive();
        Task task = Objects.requireNonNull(current, "only a task can wait");
        long step = task.steps;
        var _ = future.whenComplete((_, _) -> wake(task, step, 0));
        if (timeoutMs < Integer.MAX_VALUE) {
            wake(task, step, timeoutMs);
        }
        suspended.release();
        task.resumed.acquireUninterruptibly();
        requireAlive();
    }

    void pause(long ms) {
        pausedUntilMs = nowMs() + ms;
    }

    void kill() {
        isKilled = true;
        List.copyOf(tasks).forEach(this::resume);
    }

    private void requireAlive() {
        if (isKilled) {
            throw new Killed();
        }
    }

    private void wake(Task task, long step, long delayMs) {
        process.schedule(delayMs, () -> {
            if (task.steps != step) {
                return;
            }
            if (nowMs() < pausedUntilMs) {
                wake(task, step, pausedUntilMs - nowMs());
            } else {
                resume(task);
            }
        });
    }

    private void resume(Task task) {
        task.steps++;
        current = task;
        task.resumed.release();
        suspended.acquireUninterruptibly();
        current = null;
        Throwable thrown = failure;
        failure = null;
        if (thrown != null) {
            throw thrown instanceof InvariantViolation violation
                    ? violation
                    : new InvariantViolation("uncaught-exception", "A task threw " + thrown, thrown);
        }
    }
}
