package dev.balsa.broker.queue.leader;

import dev.balsa.broker.error.Failure;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The committed result of a {@link QueueRequest}.
 *
 * @param ackFailures by position in the request; the other acknowledgements succeeded
 * @param acquired in offset order; each offset has a record in {@code batches}
 * @param batches in offset order, with exactly the acquired records; on the heap, and not to be modified
 * @param attempt whether the one acquired record has its last delivery
 * @param acquireFailure why nothing was acquired, if a read failed or a budget is exhausted
 * @param lockMs for how long acquired and renewed records are locked
 */
public record QueueResult(
        Map<Integer, Failure> ackFailures,
        List<AcquiredRange> acquired,
        List<ByteBuffer> batches,
        Attempt attempt,
        @Nullable Failure acquireFailure,
        int lockMs) {
    public enum Attempt {
        /** No record is given up if this delivery fails. */
        NOT_LAST,
        /** No record was acquired, because the next one has its last delivery, which the caller defers. */
        DEFERRED,
        LAST,
        /** The lock of the previous delivery expired, so the record may be one that crashes its consumer. */
        LAST_AFTER_EXPIRY
    }
}
