package dev.balsa.broker.grpc;

import dev.balsa.broker.api.RequestObserver;
import dev.balsa.raft.runtime.MonotonicClock;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** Reports the outcome and duration of each call of a gRPC server. */
public final class RequestTracers extends ServerStreamTracer.Factory {
    private final RequestObserver observer;
    private final MonotonicClock clock;

    public RequestTracers(RequestObserver observer, MonotonicClock clock) {
        this.observer = observer;
        this.clock = clock;
    }

    /** Ignores {@code fullMethodName}, which is whatever the client sent. */
    @Override
    public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
        return new Tracer();
    }

    private final class Tracer extends ServerStreamTracer {
        private final long startNanos = clock.nanos();
        private volatile @Nullable MethodDescriptor<?, ?> method;

        @Override
        public void serverCallStarted(ServerCallInfo<?, ?> call) {
            method = call.getMethodDescriptor();
        }

        @Override
        public void streamClosed(Status status) {
            MethodDescriptor<?, ?> known = method;
            boolean isUnary = known != null && known.getType() == MethodDescriptor.MethodType.UNARY;
            observer.onRequest(
                    known == null ? "unknown" : String.valueOf(known.getBareMethodName()),
                    status.getCode().name(),
                    isUnary ? clock.nanos() - startNanos : -1);
        }
    }
}
