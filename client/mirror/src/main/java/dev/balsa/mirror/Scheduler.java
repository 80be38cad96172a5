package dev.balsa.mirror;

import dev.balsa.client.net.ClientClock;
import java.util.concurrent.CompletableFuture;

/**
 * The threads and clocks of a mirror. Its tasks are cooperative: one runs at a time, until it waits here or in a call
 * of the {@link Source}. So they share state without locks, and a simulator can run them deterministically.
 */
public interface Scheduler extends ClientClock {
    /** Starts a task, which first runs when the caller waits. The task does not throw. */
    void start(Runnable task);

    /** Lets other tasks run until the future has completed in any way, or the milliseconds have passed. */
    void await(CompletableFuture<?> future, long timeoutMs);
}
