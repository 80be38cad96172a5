package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.fetch.Isolation;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Reads partitions at the other broker that leads them. Thread-safe and non-blocking. */
public interface RemotePartitions {
    /** Returns one result per partition, in order. Cancelling the future ends the leader's long poll. */
    CompletableFuture<List<Result<FetchedRecords>>> fetch(int leaderId, FetchApi.Request request, long timeoutNanos);

    CompletableFuture<Long> logStartOffset(int leaderId, PartitionId partition, long timeoutNanos);

    /** Returns the high watermark or the last stable offset, confirmed by a quorum. */
    CompletableFuture<Long> endOffset(int leaderId, PartitionId partition, Isolation isolation, long timeoutNanos);
}
