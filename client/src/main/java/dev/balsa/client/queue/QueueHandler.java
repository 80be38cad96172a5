package dev.balsa.client.queue;

import dev.balsa.client.BalsaException;
import org.slf4j.LoggerFactory;

/** Processes the records of a {@link QueueWorker}, on several threads at once. A record may arrive more than once. */
@FunctionalInterface
public interface QueueHandler {
    /**
     * Returning accepts the record.
     *
     * @throws RejectException to dead-letter it
     * @throws RetryAfterException to release it with a delay
     * @throws Exception to release it with the group's backoff, and with the message as the reason
     */
    void handle(Delivery delivery) throws Exception;

    /**
     * Reports, once per delivery, that its renewal or acknowledgement has failed for good, so that another consumer may
     * process the record. {@link #handle} may still be running. Must not block; an exception stops the worker.
     */
    default void onLockLost(Delivery delivery, BalsaException cause) {
        LoggerFactory.getLogger(QueueWorker.class).warn("Lost the lock of {}: {}", delivery, cause.getMessage());
    }
}
