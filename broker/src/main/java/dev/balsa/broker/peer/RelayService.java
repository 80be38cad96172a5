package dev.balsa.broker.peer;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.api.BrokerApi;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.Relay;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.RelayRequest;
import dev.balsa.proto.internal.v1.RelayResponse;
import dev.balsa.proto.internal.v1.RelayServiceGrpc;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;

/** Passes the requests that other brokers relay to the installed {@link Relay.Handler}. */
public final class RelayService extends RelayServiceGrpc.RelayServiceImplBase {
    private final BrokerApi api;
    private final ClientMemory memory;
    /** All relayed requests together may use as much memory as one client connection. */
    private final ClientMemory.Shares shares = new ClientMemory.Shares();

    private final ServiceLoader<Relay.Handler> handlers = ServiceLoader.load(Relay.Handler.class);

    public RelayService(BrokerApi api, ClientMemory memory) {
        this.api = api;
        this.memory = memory;
    }

    @Override
    public void relay(RelayRequest request, StreamObserver<RelayResponse> observer) {
        var call = new RelayedCall(
                new Principal(
                        request.getPrincipal(),
                        request.getCredentialId(),
                        request.hasExpiresAtMs() ? request.getExpiresAtMs() : Principal.NEVER),
                request.getClientHost(),
                Context.current(),
                new MemoryAccount(memory, shares));
        CompletableFuture<byte[]> response = Futures.attempt(() -> {
            api.identity().checkCluster(request.getClusterId());
            return handler(request.getProtocol())
                    .handle(api, call, request.getPayload().toByteArray());
        });
        UnaryCalls.respond(
                observer,
                response.whenComplete((_, _) -> call.memory().close())
                        .thenApply(payload -> RelayResponse.newBuilder()
                                .setPayload(UnsafeByteOperations.unsafeWrap(payload))
                                .build()));
    }

    /** Loaded on first use, to keep it out of the broker's start. */
    private synchronized Relay.Handler handler(String protocol) throws FailureException {
        for (Relay.Handler handler : handlers) {
            if (handler.protocol().equals(protocol)) {
                return handler;
            }
        }
        if (protocol.isEmpty()) {
            throw Failure.of(
                            ErrorReason.UNSUPPORTED_VERSION,
                            "this console is of an older release; open that of an upgraded broker")
                    .toException();
        }
        throw Failure.of(
                        ErrorReason.UNSUPPORTED_VERSION,
                        "the " + protocol + " module is not installed; add the balsa-" + protocol
                                + " jar to this broker's lib directory")
                .toException();
    }

    private record RelayedCall(Principal principal, String clientHost, Context call, MemoryAccount memory)
            implements RequestContext {
        @Override
        public String listener() {
            return PEER_LISTENER;
        }

        @Override
        public long remainingNanos() {
            return UnaryCalls.remainingNanos(call.getDeadline());
        }

        @Override
        public boolean isCancelled() {
            return call.isCancelled();
        }

        @Override
        public void onCancel(Runnable handler) {
            call.addListener(_ -> handler.run(), Runnable::run);
        }
    }
}
