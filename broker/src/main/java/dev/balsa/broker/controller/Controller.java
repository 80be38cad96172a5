package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.MetadataImage;
import java.util.concurrent.CompletableFuture;

/**
 * The controller API. Calls succeed only on the leader of the metadata group. Thread-safe and non-blocking; futures
 * complete on the event loop and fail with {@link dev.balsa.broker.error.FailureException}.
 */
public interface Controller {
    /**
     * Executes a command and completes on commit. A failure states whether the command may still have been written.
     *
     * @param deadlineNanos on the broker's monotonic clock
     */
    CompletableFuture<CommandReply> submit(ControllerCommand command, long deadlineNanos);

    /** Reads the image linearizably: it includes every write acknowledged before this call. */
    CompletableFuture<MetadataImage> read(long deadlineNanos);

    /** Returns the current term if this broker is the active controller and has caught up, otherwise 0. */
    int leadingTerm();
}
