package dev.balsa.client.queue;

/** Thrown by a {@link QueueHandler} to dead-letter its record. Without a dead-letter topic, the record is dropped. */
public final class RejectException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public RejectException(String reason) {
        super(reason);
    }
}
