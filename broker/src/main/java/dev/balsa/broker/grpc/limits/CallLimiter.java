package dev.balsa.broker.grpc.limits;

import com.google.protobuf.MessageLite;
import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.protocol.GrpcErrors;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import java.util.Set;

/** Charges every call and its request to the request budget, and rejects excess calls and oversized requests. */
public final class CallLimiter implements ServerInterceptor {
    /** Estimated cost of an idle call: stream, context, handler, and responses below the ready threshold. */
    private static final long CALL_BYTES = 8 << 10;

    /**
     * A stream is ready while fewer bytes are queued. Kept low, since a tiny queued response takes ten times its
     * size.
     */
    private static final int READY_THRESHOLD_BYTES = 4 << 10;

    private static final int MAX_REQUEST_BYTES = 1 << 20;
    private static final long THROTTLE_RETRY_MS = 500;

    private final Set<String> hot;
    private final Set<String> withBatches;
    /**
     * @param hot services whose requests are parsed on network threads; all others queue for a worker
     * @param withBatches services that limit their requests themselves
     */
    public CallLimiter(Set<String> hot, Set<String> withBatches) {
        this.hot = hot;
        this.withBatches = withBatches;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        CallTracer tracer = CallTracer.current();
        if (!tracer.memory().reserve(CALL_BYTES)) {
            reject(call, throttled("too many calls are open at this broker, or on this connection"));
            return new ServerCall.Listener<>() {};
        }
        call.setOnReadyThreshold(READY_THRESHOLD_BYTES);
        String service = String.valueOf(call.getMethodDescriptor().getServiceName());
        if (!hot.contains(service)) {
            tracer.parseLater();
        }
        ServerCall.Listener<Q> listener = next.startCall(call, headers);
        return withBatches.contains(service) ? listener : new ChargingListener<>(call, listener, tracer);
    }

    private static Failure throttled(String reason) {
        return Failure.of(
                        ErrorReason.THROTTLED, reason + "; nothing was done, retry shortly with fewer concurrent calls")
                .withRetryAfterMs(THROTTLE_RETRY_MS);
    }

    private static void reject(ServerCall<?, ?> call, Failure failure) {
        StatusRuntimeException error = GrpcErrors.toException(failure);
        Metadata trailers = error.getTrailers();
        call.close(error.getStatus(), trailers == null ? new Metadata() : trailers);
    }

    /** Charges the request until the call closes. */
    private static final class ChargingListener<Q> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, ?> call;
        private final CallTracer tracer;
        private int heldBytes;
        private boolean isRejected;

        ChargingListener(ServerCall<Q, ?> call, ServerCall.Listener<Q> listener, CallTracer tracer) {
            super(listener);
            this.call = call;
            this.tracer = tracer;
        }

        @Override
        public void onMessage(Q message) {
            tracer.parsed();
            // A streaming call is charged for its latest message only.
            tracer.memory().release(heldBytes);
            heldBytes = 0;
            int sizeBytes = message instanceof MessageLite known ? known.getSerializedSize() : 0;
            if (sizeBytes > MAX_REQUEST_BYTES) {
                reject(Failure.of(
                        ErrorReason.INVALID_REQUEST,
                        "a request of " + sizeBytes + " bytes is larger than " + MAX_REQUEST_BYTES
                                + "; divide it into several"));
            } else if (!tracer.memory().reserve(sizeBytes)) {
                reject(throttled("in-flight requests on this broker or connection use too much memory"));
            } else {
                heldBytes = sizeBytes;
                super.onMessage(message);
            }
        }

        @Override
        public void onHalfClose() {
            if (!isRejected) {
                super.onHalfClose();
            }
        }

        private void reject(Failure error) {
            isRejected = true;
            CallLimiter.reject(call, error);
        }
    }
}
