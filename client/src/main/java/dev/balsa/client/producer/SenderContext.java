package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.MetadataCache;
import dev.balsa.client.net.MetadataRefresher;
import dev.balsa.client.net.StallLog;
import dev.balsa.common.net.Backoff;
import dev.balsa.common.record.PayloadCompressor;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Dependencies shared by the sender's components. */
record SenderContext(
        ProducerSettings settings,
        ClientClock clock,
        MetadataCache metadata,
        MetadataRefresher refresher,
        BatchAccumulator accumulator,
        MemoryBudget budget,
        ProducerIdentities identities,
        Backoff backoff,
        Backoff reconnectBackoff,
        SenderTimers timers,
        Optional<PayloadCompressor> compressor,
        Optional<CompressionPool> compressionPool,
        ProducerMetrics metrics,
        StallLog stalls,
        Coordination coordination) {
    /** Creates the error of each of several batches that fail for one cause. */
    @FunctionalInterface
    interface BatchError {
        BalsaException toException(boolean definitelyNotWritten);
    }

    /** Callbacks into the {@link Sender}. */
    interface Coordination {
        BrokerSender broker(String endpoint);

        /** Evaluates the partition again after the next metadata response. */
        void awaitLeader(PartitionSender partition);

        /** Evaluates the partition again when a producer id arrives. */
        void awaitIdentity(PartitionSender partition);

        /** Registers a partition that has incomplete batches. */
        void activate(PartitionSender partition);

        /** Returns the id of the cluster that the producer is bound to; empty before the first metadata response. */
        String clusterId();

        /** Returns the producer id and epoch of the open transaction; null if the producer is not transactional. */
        ProducerIdentities.@Nullable Identity transaction();

        /** Returns whether a commit is waiting for the buffered batches. */
        boolean isCommitting();

        /** Evaluates all partitions that have incomplete batches. */
        void evaluateAll(long nowMs);

        /** Called before the callbacks of a failed batch run. */
        void onBatchFailed(BalsaException failure);

        /** Fails all incomplete batches. */
        void failAll(BatchError error);

        /** Fails the producer permanently. */
        void onFatalError(BrokerFailure failure);

        /** Returns whether partial batches should be sent early: on flush, close or a full buffer. */
        boolean isUrgent();

        /** Returns the minimum age at which a partial batch may be sent. */
        long minLingerMs();
    }
}
