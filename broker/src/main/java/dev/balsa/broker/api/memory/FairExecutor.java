package dev.balsa.broker.api.memory;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Shares a pool among client connections round-robin. Each connection has at most one task in the pool, so a client
 * that queues much CPU-intensive work, such as decompression, delays another by one task. Thread-safe.
 */
public final class FairExecutor {
    private final Executor pool;
    /** Has an entry for each connection with a task in the pool. */
    private final Map<ClientMemory.Shares, Queue<Runnable>> waiting = new HashMap<>();

    /** @param pool rejects tasks only during shutdown; they then run on the calling thread */
    public FairExecutor(Executor pool) {
        this.pool = pool;
    }

    /** Returns an executor that runs tasks in order, as tasks of the connection that the account belongs to. */
    public Executor forConnectionOf(MemoryAccount account) {
        ClientMemory.Shares connection = account.shares();
        return task -> {
            synchronized (this) {
                Queue<Runnable> queue = waiting.get(connection);
                if (queue != null) {
                    queue.add(task);
                    return;
                }
                waiting.put(connection, new ArrayDeque<>(0));
            }
            schedule(connection, task);
        };
    }

    private void schedule(ClientMemory.Shares connection, @Nullable Runnable first) {
        for (Runnable task = first; task != null; task = next(connection)) {
            Runnable current = task;
            try {
                pool.execute(() -> {
                    try {
                        current.run();
                    } finally {
                        schedule(connection, next(connection));
                    }
                });
                return;
            } catch (RejectedExecutionException e) {
                current.run();
            }
        }
    }

    private synchronized @Nullable Runnable next(ClientMemory.Shares connection) {
        Queue<Runnable> queue = waiting.get(connection);
        Runnable task = queue == null ? null : queue.poll();
        if (task == null) {
            waiting.remove(connection);
        }
        return task;
    }
}
