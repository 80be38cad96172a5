package dev.balsa.broker.partition.produce;

import dev.balsa.broker.limit.FairShares;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A request to append one batch to one partition.
 *
 * @param leaderEpoch the required term, or 0 for any
 * @param deadlineNanos on the monotonic clock; the response comes at most one tick later
 * @param pipeline orders one caller's writes to this partition
 * @param resume acknowledges and clears the pipeline's earlier failure
 * @param acceptsUnknownProducer whether a producer without state in the partition may start at any sequence
 * @param expectedEndOffset if present, the only offset that the first record may get
 * @param registration present exactly if the batch is transactional
 * @param owner the principal to whose fair share a new producer or transaction counts
 * @param done called exactly once, on the event loop; must not block
 */
public record ProduceWrite(
        CheckedBatch batch,
        Acks acks,
        int leaderEpoch,
        long deadlineNanos,
        WritePipeline pipeline,
        boolean resume,
        boolean acceptsUnknownProducer,
        OptionalLong expectedEndOffset,
        @Nullable Registration registration,
        String owner,
        Consumer<ProduceOutcome> done) {
    public ProduceWrite {
        if (batch.isTransactional() != (registration != null)) {
            throw new IllegalArgumentException("a batch needs a registration exactly if it is transactional");
        }
    }

    public ProduceWrite(
            CheckedBatch batch,
            Acks acks,
            int leaderEpoch,
            long deadlineNanos,
            WritePipeline pipeline,
            boolean resume,
            @Nullable Registration registration,
            Consumer<ProduceOutcome> done) {
        this(
                batch,
                acks,
                leaderEpoch,
                deadlineNanos,
                pipeline,
                resume,
                false,
                OptionalLong.empty(),
                registration,
                FairShares.ANONYMOUS,
                done);
    }
}
