package dev.balsa.broker.api.intercept;

import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Decides the fate of client requests. Only a program that embeds a broker with fault injection can install one.
 * Methods run on any thread, including event loops, and must not block. A request waits until its future completes,
 * which is how an interceptor delays or holds it.
 */
public interface RequestInterceptor {
    /**
     * One write of a produce request.
     *
     * @param bytes a copy of its RecordBatch v2, not yet validated; empty if it cannot be encoded
     */
    record Batch(String topic, int partition, byte[] bytes) {}

    /**
     * What a request did in one partition.
     *
     * @param topicId empty if the topic is unknown
     * @param firstOffset the first offset written, fetched or accepted; -1 if there is none, as with {@code acks=0}
     * @param endOffset the offset after the last such one, or the committed offset
     * @param leaderEpoch of the append; 0 if unknown, as for a deduplicated retry
     * @param error present if the request has failed in the partition
     */
    record Effect(
            String topic,
            String topicId,
            int partition,
            long firstOffset,
            long endOffset,
            int leaderEpoch,
            Optional<ErrorReason> error) {}

    /**
     * Called before the request has any effect, by the broker that received it from the client.
     *
     * @param batches empty unless it is a produce request
     */
    CompletableFuture<RequestAction> onRequest(InterceptedRequest request, List<Batch> batches);

    /**
     * Called before the response is sent. Not called for a fetch without records, nor for a request other than produce
     * that has failed as a whole.
     *
     * @param effects one per write, fetched partition, committed offset or range of accepted records
     */
    CompletableFuture<RequestAction> onResponse(InterceptedRequest request, List<Effect> effects);

    /**
     * Called if the broker has failed a request to a coordinator as a whole, or a partition of a fetch. An error that
     * the interceptor has injected is not reported.
     */
    void onFailed(InterceptedRequest request, ErrorReason reason);

    /** Called after {@link #onResponse} if the client had disconnected by the time the response could be sent. */
    void onUndelivered(InterceptedRequest request);
}
