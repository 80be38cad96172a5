package dev.balsa.broker.peer;

import dev.balsa.broker.security.ClientIdentity;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;

/**
 * Makes unary calls to the peer listener of any broker. Each instance has its own connections, so that one kind of
 * traffic never queues behind another. Thread-safe and non-blocking.
 */
public interface PeerCalls {
    /**
     * Calls a method on a broker, which rejects the call if it belongs to another cluster. The future fails with a
     * {@link PeerCallException}, and may complete on a network thread. Cancelling it cancels the call.
     *
     * <p>If the target is this broker and has a {@linkplain PeerHandlers#add handler} for the method, the handler runs
     * directly on the calling thread. The future then fails with the handler's own exception, and only the handler
     * enforces the timeout.
     */
    <Q, R> CompletableFuture<R> call(int brokerId, MethodDescriptor<Q, R> method, Q request, long timeoutNanos);

    /** Returns calls on the same connections that another broker serves as if this client had sent them. */
    PeerCalls onBehalfOf(ClientIdentity client);
}
