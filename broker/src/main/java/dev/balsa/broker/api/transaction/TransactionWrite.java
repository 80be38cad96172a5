package dev.balsa.broker.api.transaction;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.coordinator.transaction.WriteRequestId;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TransactionIdentity;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A request that runs a whole transaction.
 *
 * @param partitions the targets of its writes: at most 1,000, all different
 * @param timeoutMs of the request and its transaction; 0 for the default
 */
public record TransactionWrite(
        String transactionalId, WriteRequestId id, List<PartitionId> partitions, int timeoutMs, Content content) {
    private static final int MAX_WRITES = 1_000;

    /** Sends the content of the request to its participants. Every attempt must send the same, with sequence 0. */
    public interface Content {
        /** Writes the records, and returns the base offset of each write. Fails if any write fails. */
        CompletableFuture<List<Long>> produce(TransactionIdentity transaction);

        /** Adds the offsets, if there are any, to the transaction. */
        CompletableFuture<?> commitOffsets(TransactionIdentity transaction);
    }

    void validatePartitions() throws FailureException {
        Failures.checkRange("the number of writes", partitions.size(), 0, MAX_WRITES);
        Failures.checkDistinct(partitions);
    }

    /** Leaves partitions that the broker chose to the attempt, since an earlier one may have committed to others. */
    void validate() throws FailureException {
        Failures.checkRange("the number of writes", id.partitionCounts().size(), 0, MAX_WRITES);
        if (id.partitionCounts().isEmpty()) {
            validatePartitions();
        }
        if (id.sequence() < 1) {
            throw FailureException.invalid("the sequence is " + id.sequence()
                    + "; number the requests of a transactional id 1, 2, 3, and keep the number for retries");
        }
    }
}
