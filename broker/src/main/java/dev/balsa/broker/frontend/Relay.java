package dev.balsa.broker.frontend;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.RelayRequest;
import dev.balsa.proto.internal.v1.RelayResponse;
import dev.balsa.proto.internal.v1.RelayServiceGrpc;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;

/**
 * Carries a front end's request over the peer network to the {@link Handler} of another broker, which serves it as the
 * same principal. A front end can thus forward any request without a peer message for each. Thread-safe and
 * non-blocking.
 */
public final class Relay {
    /**
     * The receiving side, found with {@link java.util.ServiceLoader}. Its broker need not have a listener for the
     * protocol.
     */
    public interface Handler {
        /** The name by which senders select this handler. */
        String protocol();

        /** Must not block, and must not relay the request again. */
        CompletableFuture<byte[]> handle(BrokerApi api, RequestContext context, byte[] request);
    }

    private final PeerCalls peers;
    private final ClientMemory memory;

    /** The relayed requests of one holder may use as much memory as one client connection. */
    private final ClientMemory.Shares shares = new ClientMemory.Shares();

    private final ServiceLoader<Handler> handlers = ServiceLoader.load(Handler.class);

    public Relay(PeerCalls peers, ClientMemory memory) {
        this.peers = peers;
        this.memory = memory;
    }

    /** Returns the handler's response or its failure. Cancelling the future cancels the request. */
    public CompletableFuture<byte[]> send(
            RequestContext context, int brokerId, String protocol, byte[] request, long timeoutNanos) {
        RelayRequest message = RelayRequest.newBuilder()
                .setProtocol(protocol)
                .setPrincipal(context.principal().name())
                .setCredentialId(context.principal().credentialId())
                .setExpiresAtMs(context.principal().expiresAtMs())
                .setClientHost(context.clientHost())
                .setPayload(ByteString.copyFrom(request))
                .build();
        CompletableFuture<RelayResponse> call =
                peers.call(brokerId, RelayServiceGrpc.getRelayMethod(), message, timeoutNanos);
        CompletableFuture<byte[]> payload =
                call.thenApply(response -> response.getPayload().toByteArray());
        var _ = Futures.cancelling(payload, call);
        return payload;
    }

    /** Passes the requests that other brokers relay to the installed handlers. */
    public void serve(PeerHandlers peerHandlers, BrokerApi api) {
        peerHandlers.add(RelayServiceGrpc.getRelayMethod(), (call, request) -> receive(api, call, request));
    }

    private CompletableFuture<RelayResponse> receive(BrokerApi api, PeerHandlers.Call call, RelayRequest request) {
        var context = new RelayedCall(
                new Principal(
                        request.getPrincipal(),
                        request.getCredentialId(),
                        request.hasExpiresAtMs() ? request.getExpiresAtMs() : Principal.NEVER),
                request.getClientHost(),
                call,
                new MemoryAccount(memory, shares));
        context.memory()
                .setHolder(api.access().holder(context.principal(), context.clientHost(), context.listener(), false));
        return Futures.attempt(() -> handler(request.getProtocol())
                        .handle(api, context, request.getPayload().toByteArray()))
                .whenComplete((_, _) -> context.memory().close())
                .thenApply(payload -> RelayResponse.newBuilder()
                        .setPayload(UnsafeByteOperations.unsafeWrap(payload))
                        .build());
    }

    /** Loaded on first use, to keep it out of the broker's start. */
    private synchronized Handler handler(String protocol) throws FailureException {
        for (Handler handler : handlers) {
            if (handler.protocol().equals(protocol)) {
                return handler;
            }
        }

        throw new FailureException(
                ErrorReason.UNSUPPORTED_VERSION,
                "the " + protocol + " module is not installed; add the balsa-" + protocol
                        + " jar to this broker's lib directory");
    }

    private record RelayedCall(Principal principal, String clientHost, PeerHandlers.Call call, MemoryAccount memory)
            implements RequestContext {
        @Override
        public String listener() {
            return PEER_LISTENER;
        }

        @Override
        public long remainingNanos() {
            return call.remainingNanos();
        }

        @Override
        public boolean isCancelled() {
            return call.isCancelled();
        }

        @Override
        public void onCancel(Runnable handler) {
            call.onCancel(handler);
        }
    }
}
