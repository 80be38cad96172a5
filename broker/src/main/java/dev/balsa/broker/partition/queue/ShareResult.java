package dev.balsa.broker.partition.queue;

import dev.balsa.broker.error.Failure;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The committed result of a {@link ShareRequest}.
 *
 * @param ackFailures by position in the request; the other acknowledgements succeeded
 * @param acquired in offset order; each offset has a record in {@code batches}
 * @param batches in offset order, with exactly the acquired records; on the heap, and not to be modified
 * @param acquireFailure why nothing was acquired, if a read failed or a budget is exhausted
 * @param lockMs for how long acquired and renewed records are locked
 */
public record ShareResult(
        Map<Integer, Failure> ackFailures,
        List<AcquiredRange> acquired,
        List<ByteBuffer> batches,
        @Nullable Failure acquireFailure,
        int lockMs,
        int leaderEpoch) {}
