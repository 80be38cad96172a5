package dev.balsa.broker.grpc;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.routing.RedirectException;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.LeaderAndEpoch;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCalls;
import java.util.concurrent.CompletableFuture;

/**
 * Binds the unary methods of one service to their handlers. A request with a {@code cluster_id} field fails with
 * {@code WRONG_CLUSTER} before it reaches its handler if it is meant for another cluster.
 */
final class ServiceBuilder {
    interface Handler<Q, R> {
        CompletableFuture<R> handle(GrpcCall call, Q request) throws FailureException;
    }

    interface ImmediateHandler<Q, R> {
        R handle(GrpcCall call, Q request) throws FailureException;
    }

    private final ServerServiceDefinition.Builder service;
    private final BrokerIdentity identity;

    ServiceBuilder(ServiceDescriptor descriptor, BrokerIdentity identity) {
        this.service = ServerServiceDefinition.builder(descriptor);
        this.identity = identity;
    }

    /** Adds a method that is not forwarded, unless its handler does so. */
    <Q extends Message, R> ServiceBuilder add(MethodDescriptor<Q, R> method, Handler<Q, R> handler) {
        return bind(method, (request, observer) -> GrpcCall.serve(observer, checked(request, handler)));
    }

    /** Adds a method that is forwarded if its handler redirects it. Its request needs a {@code no_forward} field. */
    <Q extends Message, R> ServiceBuilder add(
            MethodDescriptor<Q, R> method, Forwarder forwarder, Handler<Q, R> handler) {
        return bind(
                method,
                (request, observer) -> GrpcCall.serve(observer, forwarder, method, request, checked(request, handler)));
    }

    /**
     * Adds a method that is served, and authorized, by the broker in the request's optional {@code broker_id} field.
     * The request also needs a {@code no_forward} field.
     */
    <Q extends Message, R> ServiceBuilder addPerBroker(
            MethodDescriptor<Q, R> method, Forwarder forwarder, Handler<Q, R> handler) {
        return add(method, forwarder, (call, request) -> {
            FieldDescriptor field = request.getDescriptorForType().findFieldByName("broker_id");
            int brokerId = request.hasField(field) ? (int) request.getField(field) : identity.brokerId();
            if (brokerId != identity.brokerId()) {
                throw new RedirectException(Failures.invalid("this is broker " + identity.brokerId()
                                + "; send the request to broker " + brokerId + ", or allow forwarding")
                        .withLeader(new LeaderAndEpoch(brokerId, 0)));
            }
            return handler.handle(call, request);
        });
    }

    /** Adds a method that this broker serves from memory. */
    <Q extends Message, R> ServiceBuilder addImmediate(MethodDescriptor<Q, R> method, ImmediateHandler<Q, R> handler) {
        return add(method, (call, request) -> CompletableFuture.completedFuture(handler.handle(call, request)));
    }

    /** @throws IllegalStateException if a method of the service has no handler */
    ServerServiceDefinition build() {
        return service.build();
    }

    private <Q, R> ServiceBuilder bind(MethodDescriptor<Q, R> method, ServerCalls.UnaryMethod<Q, R> handler) {
        service.addMethod(method, ServerCalls.asyncUnaryCall(handler));
        return this;
    }

    private <Q extends Message, R> GrpcCall.Handler<R> checked(Q request, Handler<Q, R> handler) {
        return call -> {
            FieldDescriptor clusterId = request.getDescriptorForType().findFieldByName("cluster_id");
            if (clusterId != null) {
                identity.checkCluster((String) request.getField(clusterId));
            }
            return handler.handle(call, request);
        };
    }
}
