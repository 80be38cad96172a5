package dev.balsa.broker.api.memory;

import dev.balsa.broker.limit.Holder;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares a pool among holders, and a holder's part among its connections. A connection has at most one task in the pool
 * and a holder a few, so a client that queues much CPU-intensive work, such as decompression, delays another by that
 * many tasks, however many connections it has. The memory budgets of the calls bound the queues. Thread-safe.
 */
public final class FairExecutor {
    private static final int MIN_TASKS_PER_HOLDER = 4;

    private record Task(Object sequence, String holder, Runnable action) {}

    /** The tasks of one holder that are first in their sequence. */
    private static final class Turns {
        final Queue<Task> ready = new ArrayDeque<>(0);
        int inPool;
    }

    private final Executor pool;
    private final int tasksPerHolder;
    /** The later tasks of each sequence that has a ready or running one. */
    private final Map<Object, Queue<Task>> sequences = new HashMap<>();

    private final Map<String, Turns> holders = new HashMap<>();

    /**
     * Lets one holder keep all threads of the pool busy.
     *
     * @param pool rejects tasks only during shutdown; they then run on the calling thread
     */
    public FairExecutor(Executor pool) {
        this(
                pool,
                Math.max(
                        MIN_TASKS_PER_HOLDER,
                        pool instanceof ThreadPoolExecutor threads ? threads.getMaximumPoolSize() : 1));
    }

    public FairExecutor(Executor pool, int tasksPerHolder) {
        this.pool = pool;
        this.tasksPerHolder = tasksPerHolder;
    }

    /** Returns an executor that runs tasks in order, as tasks of the account's holder on the account's connection. */
    public Executor forConnectionOf(MemoryAccount account) {
        String holder = account.holder().name();
        // A proxy's connection carries the calls of several holders.
        Object sequence = List.of(account.shares(), holder);
        return action -> submit(new Task(sequence, holder, action));
    }

    /** Returns an executor that runs the tasks of one call in order, each as a task of the holder at that time. */
    public Executor forCall(MemoryAccount account) {
        return forSequence(account, account::holder);
    }

    /** Returns an executor whose tasks run in order with those of all executors for an equal key. */
    public Executor forSequence(Object key, Supplier<Holder> holder) {
        return action -> submit(new Task(key, holder.get().name(), action));
    }

    private void submit(Task task) {
        Task first;
        synchronized (this) {
            Queue<Task> later = sequences.get(task.sequence);
            if (later != null) {
                later.add(task);
                return;
            }
            sequences.put(task.sequence, new ArrayDeque<>(0));
            enqueue(task);
            first = poll(task.holder);
        }
        start(first);
    }

    private void enqueue(Task task) {
        holders.computeIfAbsent(task.holder, _ -> new Turns()).ready.add(task);
    }

    private @Nullable Task poll(String holder) {
        Turns turns = Objects.requireNonNull(holders.get(holder));
        Task next = turns.inPool < tasksPerHolder ? turns.ready.poll() : null;
        if (next != null) {
            turns.inPool++;
        } else if (turns.inPool == 0) {
            holders.remove(holder);
        }
        return next;
    }

    private void start(@Nullable Task first) {
        for (Task task = first; task != null; task = finish(task)) {
            Task current = task;
            try {
                pool.execute(() -> {
                    try {
                        current.action.run();
                    } finally {
                        start(finish(current));
                    }
                });
                return;
            } catch (RejectedExecutionException e) {
                current.action.run();
            }
        }
    }

    /** Returns the holder's next task. */
    private @Nullable Task finish(Task done) {
        Task ofSameHolder;
        Task ofOtherHolder = null;
        synchronized (this) {
            Objects.requireNonNull(holders.get(done.holder)).inPool--;
            Task successor =
                    Objects.requireNonNull(sequences.get(done.sequence)).poll();
            if (successor == null) {
                sequences.remove(done.sequence);
            } else {
                enqueue(successor);
                ofOtherHolder = successor.holder.equals(done.holder) ? null : poll(successor.holder);
            }
            ofSameHolder = poll(done.holder);
        }
        start(ofOtherHolder);
        return ofSameHolder;
    }
}
