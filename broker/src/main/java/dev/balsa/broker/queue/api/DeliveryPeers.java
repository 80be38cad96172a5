package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeResponse;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.ReceiveResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/** Calls the {@link QueueApi} and {@link DeadLetterWriter} of other brokers. Every call ends within a bounded time. */
public interface DeliveryPeers {
    /** @param partition empty for any that the broker leads */
    CompletableFuture<ReceiveResponse> acquire(int brokerId, long queueId, OptionalInt partition, Demand demand);

    /** Cancelling the future ends the wait. */
    CompletableFuture<?> watch(int brokerId, long queueId, int waitMs);

    CompletableFuture<?> undo(int brokerId, long queueId, List<Delivery> deliveries);

    CompletableFuture<AcknowledgeResponse> acknowledge(
            RequestContext context, int brokerId, AcknowledgeRequest request, long timeoutNanos);

    CompletableFuture<?> appendDeadLetters(
            int brokerId, DeadLetterWriter.Origin origin, PartitionId target, ByteBuffer batch, int allowanceBytes);
}
