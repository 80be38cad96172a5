package dev.balsa.broker.api.routing;

import dev.balsa.broker.api.Result;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Sends part of a multi-partition request to the broker that leads those partitions. Must not block. */
public interface Forwarding<T> {
    /**
     * @param indexes positions of the items in the original request, ascending
     * @return one result per index, in the same order
     */
    CompletableFuture<List<Result<T>>> forward(int leaderId, List<Integer> indexes, long timeoutNanos);
}
