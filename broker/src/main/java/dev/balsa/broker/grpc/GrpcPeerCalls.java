package dev.balsa.broker.grpc;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.broker.peer.BrokerChannels;
import dev.balsa.broker.peer.PeerCallException;
import dev.balsa.broker.peer.PeerCallException.Kind;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.security.ClientIdentity;
import dev.balsa.common.error.ErrorReason;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;

/**
 * Sends {@link PeerCalls} over gRPC, and passes those to this broker to its own handlers.
 *
 * @param headers add the headers of each call, other than the cluster id
 * @param waitsForReady tests whether a call to a broker waits for a connection, rather than fail while there is none
 */
public record GrpcPeerCalls(
        PeerServices local,
        BrokerChannels channels,
        List<ClientInterceptor> headers,
        int maxResponseBytes,
        IntPredicate waitsForReady)
        implements PeerCalls {
    /** Holds the largest entry. */
    static final int MAX_RESPONSE_BYTES = 96 << 20;

    private static final long UNKNOWN_ADDRESS_RETRY_MS = 200;

    /** Creates calls that accept the largest responses, and fail while there is no connection. */
    public GrpcPeerCalls(PeerServices local, BrokerChannels channels, ClientInterceptor... headers) {
        this(local, channels, List.of(headers), MAX_RESPONSE_BYTES, _ -> false);
    }

    @Override
    public PeerCalls onBehalfOf(ClientIdentity client) {
        List<ClientInterceptor> more = new ArrayList<>(headers);
        more.add(CallOrigin.onBehalfOf(client));
        return new GrpcPeerCalls(local, channels, more, maxResponseBytes, waitsForReady);
    }

    @Override
    public <Q, R> CompletableFuture<R> call(int brokerId, MethodDescriptor<Q, R> method, Q request, long timeoutNanos) {
        return local.callDirectly(brokerId, method, request, timeoutNanos)
                .orElseGet(() -> send(brokerId, method, request, timeoutNanos));
    }

    private <Q, R> CompletableFuture<R> send(
            int brokerId, MethodDescriptor<Q, R> method, Q request, long timeoutNanos) {
        ManagedChannel channel = channels.channel(brokerId);
        if (channel == null) {
            return CompletableFuture.failedFuture(new PeerCallException(
                    Kind.UNAVAILABLE,
                    Failure.of(ErrorReason.NO_LEADER, "the address of broker " + brokerId + " is not known yet")
                            .withRetryAfterMs(UNKNOWN_ADDRESS_RETRY_MS)));
        }
        CallOptions options = CallOptions.DEFAULT
                .withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS)
                .withMaxInboundMessageSize(maxResponseBytes);
        CompletableFuture<R> sent = UnaryCalls.call(
                ClientInterceptors.intercept(local.addClusterId(channel), headers),
                method,
                waitsForReady.test(brokerId) ? options.withWaitForReady() : options,
                request);
        CompletableFuture<R> response = new CompletableFuture<>();
        var _ = Futures.cancelling(response, sent).whenComplete((value, thrown) -> {
            channels.release(channel);
            if (thrown == null) {
                response.complete(value);
            } else {
                response.completeExceptionally(
                        new PeerCallException(kind(thrown), GrpcErrors.ofForwarded(thrown, brokerId)));
            }
        });
        return response;
    }

    private static Kind kind(Throwable thrown) {
        return switch (Status.fromThrowable(thrown).getCode()) {
            case UNAVAILABLE -> Kind.UNAVAILABLE;
            case DEADLINE_EXCEEDED -> Kind.TIMED_OUT;
            case UNIMPLEMENTED -> Kind.NOT_SERVED;
            default -> Kind.OTHER;
        };
    }
}
