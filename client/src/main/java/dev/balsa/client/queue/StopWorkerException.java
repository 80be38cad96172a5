package dev.balsa.client.queue;

/**
 * Thrown by a {@link QueueHandler} that cannot go on, through no fault of its record. The delivery does not count, and
 * the worker stops as after {@link QueueWorker#stop}.
 */
public final class StopWorkerException extends RuntimeException {
    private static final long serialVersionUID = 1L;
}
