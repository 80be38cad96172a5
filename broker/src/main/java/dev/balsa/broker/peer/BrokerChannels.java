package dev.balsa.broker.peer;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.common.error.ErrorReason;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Channels to one of the listeners of the other brokers. Thread-safe and non-blocking. */
public interface BrokerChannels {
    /** Holds the largest entry. */
    int MAX_RESPONSE_BYTES = 96 << 20;

    long UNKNOWN_ADDRESS_RETRY_MS = 200;
    /** Returns a shared channel, or null if the broker's endpoint is unknown. */
    @Nullable
    Channel channel(int brokerId);

    /** Returns channels whose calls pass through the interceptor. */
    default BrokerChannels with(ClientInterceptor interceptor) {
        return brokerId -> {
            Channel channel = channel(brokerId);
            return channel == null ? null : ClientInterceptors.intercept(channel, interceptor);
        };
    }

    /** Returns channels that forward requests with a client's principal and address. */
    default BrokerChannels onBehalfOf(RequestContext client) {
        return brokerId -> {
            Channel channel = channel(brokerId);
            return channel == null ? null : CallOrigin.onBehalfOf(client, channel);
        };
    }

    /**
     * Makes a unary call. The future fails with a {@code FailureException}; see {@link GrpcErrors#ofForwarded}.
     * Cancelling it cancels the call.
     */
    default <Q, R> CompletableFuture<R> call(
            int brokerId, MethodDescriptor<Q, R> method, Q request, long timeoutNanos) {
        Channel channel = channel(brokerId);
        if (channel == null) {
            return Futures.failed(
                    Failure.of(ErrorReason.NO_LEADER, "the address of broker " + brokerId + " is not known yet")
                            .withRetryAfterMs(UNKNOWN_ADDRESS_RETRY_MS));
        }
        CallOptions options = CallOptions.DEFAULT
                .withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS)
                .withMaxInboundMessageSize(MAX_RESPONSE_BYTES);
        CompletableFuture<R> response = new CompletableFuture<>();
        var _ = Futures.cancelling(response, UnaryCalls.call(channel, method, options, request))
                .whenComplete((value, thrown) -> {
                    if (thrown == null) {
                        response.complete(value);
                    } else {
                        response.completeExceptionally(
                                GrpcErrors.ofForwarded(thrown, brokerId).toException());
                    }
                });
        return response;
    }
}
