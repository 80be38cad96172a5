package dev.balsa.broker.grpc;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.routing.RedirectException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.peer.PeerCalls;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;

/**
 * Forwards a client request that this broker rejected because another broker is the leader or coordinator. The
 * copy has {@code no_forward} set, so a request travels at most one hop. Thread-safe and non-blocking.
 */
final class Forwarder {
    private final PeerCalls peers;

    Forwarder(PeerCalls peers) {
        this.peers = peers;
    }

    /**
     * Returns the leader's response if the error is a redirect that may be followed, and otherwise fails with the
     * error.
     *
     * @param request a message with a {@code no_forward} field
     * @param client its cancellation cancels the forwarded request, which would otherwise outlive its memory account
     */
    <Q extends Message, R> CompletableFuture<R> followRedirect(
            Throwable error, MethodDescriptor<Q, R> method, Q request, RequestContext client, long timeoutNanos) {
        if (!(Futures.cause(error) instanceof RedirectException redirect)) {
            return CompletableFuture.failedFuture(error);
        }
        FieldDescriptor noForward = request.getDescriptorForType().findFieldByName("no_forward");
        if ((boolean) request.getField(noForward)) {
            return CompletableFuture.failedFuture(error);
        }
        @SuppressWarnings("unchecked") // A message's builder builds the same type.
        Q forwarded = (Q) request.toBuilder().setField(noForward, true).build();
        CompletableFuture<R> response =
                peers.onBehalfOf(client).call(redirect.brokerId(), method, forwarded, timeoutNanos);
        client.onCancel(() -> response.cancel(false));
        return response;
    }
}
