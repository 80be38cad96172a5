package dev.balsa.client.queue;

/** Thrown by a {@link QueueHandler} to release its record with the group's backoff, without a warning in the log. */
public final class ReleaseException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public ReleaseException(String reason) {
        super(reason);
    }
}
