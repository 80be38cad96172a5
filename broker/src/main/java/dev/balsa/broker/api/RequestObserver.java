package dev.balsa.broker.api;

import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.entry.FileBatch;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Is told of the work done for clients, for metrics. Methods run on any thread, including event loops, and must not
 * block.
 */
public interface RequestObserver {
    RequestObserver NONE = new RequestObserver() {};

    /**
     * A front end has completed a request or closed a stream.
     *
     * @param method from a fixed set, never chosen by the client
     * @param code the protocol's name for the outcome
     * @param nanos the duration of a request, or -1 for a stream
     */
    default void onRequest(String method, String code, long nanos) {}

    /**
     * A partition led by this broker has acknowledged a batch that was not a duplicate.
     *
     * @param nanos from the end of its validation
     */
    default void onProduced(String topic, int records, int bytes, Acks acks, long nanos) {}

    default void onProduceError(ErrorReason reason) {}

    /** A partition led by this broker has returned record batches, which are valid only during this call. */
    default void onFetched(String topic, List<ByteBuffer> batches) {}

    /** Like {@link #onFetched}, for batches that have stayed in their files. */
    default void onFetchedFromFiles(String topic, List<FileBatch> batches) {}

    default void onFetchError(ErrorReason reason) {}
}
