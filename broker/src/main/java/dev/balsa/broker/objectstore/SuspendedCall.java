package dev.balsa.broker.objectstore;

import java.util.concurrent.CompletableFuture;

/**
 * Stands for a call of the store that blocks, where no thread may block: the simulated store throws it through the
 * task. The pool treats the task as still running in that call until {@link #fail}. It is an error, so that no task
 * catches it.
 */
public final class SuspendedCall extends Error {
    private final transient CompletableFuture<Boolean> failed = new CompletableFuture<>();

    /** Ends the call as a lost connection would. */
    public void fail() {
        failed.complete(true);
    }

    void whenFailed(Runnable action) {
        var _ = failed.thenRun(action);
    }
}
