package dev.balsa.broker.grpc.limits;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/**
 * Charges the calls that other brokers forward to the peer listener to this broker's client budgets. Each counts as a
 * connection of its own, since the forwarding broker has already limited its client to a fair share.
 */
public final class ForwardedCalls implements ServerInterceptor {
    private final ClientConnections connections;

    public ForwardedCalls(ClientConnections connections) {
        this.connections = connections;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        CallTracer tracer = new CallTracer(connections);
        tracer.markForwarded();
        Context context = tracer.filterContext(Context.current());
        return new SimpleForwardingServerCallListener<>(Contexts.interceptCall(context, call, headers, next)) {
            @Override
            public void onCancel() {
                tracer.streamClosed(Status.CANCELLED);
                super.onCancel();
            }

            @Override
            public void onComplete() {
                tracer.streamClosed(Status.OK);
                super.onComplete();
            }
        };
    }
}
