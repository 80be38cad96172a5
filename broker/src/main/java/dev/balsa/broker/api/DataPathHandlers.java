package dev.balsa.broker.api;

import com.google.protobuf.Message;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** Also registers the peer calls that carry the records of clients. */
public interface DataPathHandlers extends PeerHandlers {
    /**
     * Serves a method like a forwarded client request: with the principal of {@link PeerCalls#onBehalfOf}, and charged
     * to the memory budgets of clients. Even this broker's own calls use the network. The handler must not block.
     *
     * @param method one of a service that has no methods of the other kind
     * @param returnsRecords whether the response holds records, which the handler charges as it reads them
     */
    <Q extends Message, R> void addDataPath(
            MethodDescriptor<Q, R> method,
            boolean returnsRecords,
            BiFunction<RequestContext, Q, CompletableFuture<R>> handler);
}
