package dev.balsa.client.queue;

import java.time.Duration;

/** Thrown by a {@link QueueHandler} to release its record with a delay. The delivery counts toward the limit. */
public final class RetryAfterException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Duration delay;

    /** @param delay 0 to 7 days */
    public RetryAfterException(Duration delay, String reason) {
        super(reason);
        this.delay = Acknowledgement.checkDelay(delay);
    }

    public Duration delay() {
        return delay;
    }
}
