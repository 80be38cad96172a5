package dev.balsa.broker.grpc.limits;

import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.peer.transport.DataPathMethod;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.SearchServiceGrpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Charges every call to the request budget, and rejects excess calls, long polls first. */
public final class CallLimiter implements ServerInterceptor {
    static final long THROTTLE_RETRY_MS = 500;

    /** Estimated cost of an idle call: stream, context, handler, and responses below the ready threshold. */
    private static final long CALL_BYTES = 8 << 10;

    /**
     * A stream is ready while fewer bytes are queued. Kept low, since a tiny queued response takes ten times its
     * size.
     */
    private static final int READY_THRESHOLD_BYTES = 4 << 10;

    private final Set<String> hot;
    private final long callBytes;

    /** @param hot services and methods whose requests are parsed on network threads; others queue for a worker */
    public CallLimiter(Set<String> hot) {
        this(hot, CALL_BYTES);
    }

    private CallLimiter(Set<String> hot, long callBytes) {
        this.hot = hot;
        this.callBytes = callBytes;
    }

    /** Returns a limiter for a transport that charges its calls to a budget of its own. */
    public static CallLimiter withoutCharge() {
        return new CallLimiter(Set.of(), 0);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        CallTracer tracer = CallTracer.current();
        MethodDescriptor<Q, R> method = call.getMethodDescriptor();
        Failure rejection = charge(tracer, method);
        if (rejection != null) {
            return GrpcErrors.reject(call, rejection);
        }
        call.setOnReadyThreshold(READY_THRESHOLD_BYTES);
        if (!isHot(hot, method)) {
            tracer.parseLater();
        }
        return next.startCall(call, headers);
    }

    /** Charges a call unless that has been done, and returns null or the reason to reject it. */
    public @Nullable Failure charge(CallTracer tracer, MethodDescriptor<?, ?> method) {
        tracer.memory().setPriority(priority(method));
        tracer.charge(callBytes);
        return tracer.rejection();
    }

    /** Whether the names include that of the method or of its service, or it is a peer method of the data path. */
    public static boolean isHot(Set<String> names, MethodDescriptor<?, ?> method) {
        return names.contains(String.valueOf(method.getServiceName()))
                || names.contains(method.getFullMethodName())
                || DataPathMethod.isMarked(method);
    }

    private static MemoryAccount.Priority priority(MethodDescriptor<?, ?> method) {
        String name = method.getFullMethodName();
        if (name.equals(GroupServiceGrpc.getGroupHeartbeatMethod().getFullMethodName())) {
            return MemoryAccount.Priority.HEARTBEAT;
        }
        boolean waits = name.equals(FetchServiceGrpc.getFetchMethod().getFullMethodName())
                || name.equals(QueueServiceGrpc.getReceiveMethod().getFullMethodName())
                || SearchServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
                || (method.getType() != MethodDescriptor.MethodType.UNARY
                        && !ProduceServiceGrpc.SERVICE_NAME.equals(method.getServiceName()));
        return waits ? MemoryAccount.Priority.LONG_POLL : MemoryAccount.Priority.NORMAL;
    }

    public static Failure throttled(String reason) {
        return Limit.REQUEST_MEMORY
                .failure(
                        ErrorReason.THROTTLED, reason + "; nothing was done, retry shortly with fewer concurrent calls")
                .withRetryAfterMs(THROTTLE_RETRY_MS);
    }
}
