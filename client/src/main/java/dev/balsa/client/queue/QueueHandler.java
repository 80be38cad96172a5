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
     * @throws ReleaseException to release it with the group's backoff
     * @throws StopWorkerException to return it and stop the worker
     * @throws Exception to log a warning and release it, with the message as the reason. So does an {@link Error}; an
     *     {@link OutOfMemoryError} or another failure of the JVM also stops the worker.
     */
    void handle(Delivery delivery) throws Exception;

    /**
     * Reports, once per handled delivery, that its renewal or acknowledgement has failed for good, so that another
     * consumer may process the record. {@link #handle} may still be running. Must not block; an exception stops the
     * worker.
     */
    default void onLockLost(Delivery delivery, BalsaException cause) {
        LoggerFactory.getLogger(QueueWorker.class).warn("Lost the lock of {}: {}", delivery, cause.getMessage());
    }

    /**
     * Called about once a second while the worker holds no record and the queue has none available. Must not block; an
     * exception stops the worker.
     */
    default void onIdle() {}
}
