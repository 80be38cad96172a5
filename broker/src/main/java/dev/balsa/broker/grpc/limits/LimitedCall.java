package dev.balsa.broker.grpc.limits;

import com.google.protobuf.MessageLite;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.common.error.ErrorReason;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;

/**
 * A call that the broker can fail behind its handler's back, and whose response is charged until it is written.
 * Thread-safe; whatever the handler sends after the failure is dropped.
 */
final class LimitedCall<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
    /** Smaller responses are covered by the charge for the call. */
    private static final int FREE_RESPONSE_BYTES = 4 << 10;

    private final MethodDescriptor<Q, R> method;
    private final CallTracer tracer;
    private final boolean chargesResponse;
    private boolean isClosed;
    private volatile boolean isEvicted;

    @SuppressWarnings("unchecked") // The request type of a call appears only in its method descriptor.
    LimitedCall(ServerCall<?, R> call, MethodDescriptor<Q, R> method, CallTracer tracer, boolean chargesResponse) {
        super((ServerCall<Q, R>) call);
        this.method = method;
        this.tracer = tracer;
        this.chargesResponse = chargesResponse;
    }

    @Override
    public MethodDescriptor<Q, R> getMethodDescriptor() {
        return method;
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
        if (!isClosed) {
            super.sendHeaders(headers);
        }
    }

    @Override
    public synchronized void sendMessage(R response) {
        if (isClosed) {
            return;
        }
        int sizeBytes = chargesResponse && response instanceof MessageLite message ? message.getSerializedSize() : 0;
        if (sizeBytes > FREE_RESPONSE_BYTES) {
            if (!tracer.memory().reserve(sizeBytes)) {
                fail(Failure.of(
                                ErrorReason.THROTTLED,
                                "this broker or connection has too many unread responses; the request may have taken"
                                        + " effect, retry it with fewer concurrent calls")
                        .withRetryAfterMs(CallLimiter.THROTTLE_RETRY_MS)
                        .withOutcomeUnknown());
                return;
            }
            tracer.setStalled(true);
        }
        super.sendMessage(response);
        tracer.memory().releaseListing(Long.MAX_VALUE);
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        if (!isClosed) {
            isClosed = true;
            // gRPC's health service quotes the request in its errors.
            super.close(GrpcErrors.shorten(status), trailers);
        }
    }

    /** Ends the call with the reason if the client can receive it, and otherwise resets it. */
    void evict(Failure reason, boolean isRepeated) {
        isEvicted = true;
        if (isRepeated || tracer.hasUnreadResponses()) {
            tracer.reset(reason);
        }
        fail(tracer.awaitsRequest() ? reason : reason.withOutcomeUnknown());
    }

    boolean isEvicted() {
        return isEvicted;
    }

    @Override
    public boolean isCancelled() {
        return isEvicted || super.isCancelled();
    }

    void fail(Failure failure) {
        GrpcErrors.reject(this, failure);
    }
}
