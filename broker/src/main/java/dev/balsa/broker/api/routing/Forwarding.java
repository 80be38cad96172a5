package dev.balsa.broker.api.routing;

import dev.balsa.broker.api.Result;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Sends part of a multi-partition request to the broker that leads those partitions. Thread-safe and non-blocking.
 *
 * @param <Q> the part of the request
 * @param <T> the result of one of its items
 */
public interface Forwarding<Q, T> {
    /** Returns one result per item, in order. Cancelling the future of a fetch ends the leader's long poll. */
    CompletableFuture<List<Result<T>>> forward(int leaderId, Q part, long timeoutNanos);
}
