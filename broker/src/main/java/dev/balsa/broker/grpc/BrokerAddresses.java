package dev.balsa.broker.grpc;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.proto.v1.ClusterBroker;
import dev.balsa.proto.v1.LeaderHint;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tells a gRPC client the addresses of the listener that it used. The rest of the broker, and a broker that serves a
 * forwarded request, name brokers only by id; this interceptor adds the addresses as responses leave. Thread-safe.
 */
public final class BrokerAddresses implements ServerInterceptor {
    private static final Set<Descriptor> WITH_ADDRESS =
            Set.of(LeaderHint.getDescriptor(), ClusterBroker.getDescriptor());

    private final IntFunction<@Nullable BrokerRegistration> brokers;
    private final String firstListener;
    /** By message type, the fields that can hold an address at any depth. Records are never visited. */
    private final Map<Descriptor, List<FieldDescriptor>> paths = new ConcurrentHashMap<>();

    /** @param firstListener the gRPC listener whose addresses the clients of the HTTP API are told */
    public BrokerAddresses(IntFunction<@Nullable BrokerRegistration> brokers, String firstListener) {
        this.brokers = brokers;
        this.firstListener = firstListener;
    }

    /** Returns the gRPC listener whose addresses the clients of a listener are told. */
    String advertisedTo(String listener) {
        return listener.equals(ListenerConfig.HTTP) ? firstListener : listener;
    }

    /** Returns a broker's host:port for the clients of a listener; empty if it is unknown or lacks the listener. */
    String endpoint(int brokerId, String listener) {
        BrokerRegistration broker = brokers.apply(brokerId);
        return broker == null ? "" : broker.endpoint(ListenerProtocol.GRPC, advertisedTo(listener));
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        String listener = CallOrigin.current().listener();
        return next.startCall(
                new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
                    @Override
                    public void sendMessage(R response) {
                        super.sendMessage(addTo(response, listener));
                    }

                    @Override
                    public void close(Status status, Metadata trailers) {
                        GrpcErrors.addLeaderEndpoint(status, trailers, id -> endpoint(id, listener));
                        super.close(status, trailers);
                    }
                },
                headers);
    }

    /** Returns a response with its addresses. One that is already encoded must have got them before. */
    @SuppressWarnings("unchecked") // A message's builder builds the same type.
    <R> R addTo(R response, String listener) {
        Message located = response instanceof Message message ? located(message, listener) : null;
        return located == null ? response : (R) located;
    }

    /** Returns null if the message names no broker, as most do. */
    private @Nullable Message located(Message message, String listener) {
        if (message instanceof LeaderHint hint) {
            return hint.toBuilder()
                    .setEndpoint(endpoint(hint.getLeaderId(), listener))
                    .build();
        }
        if (message instanceof ClusterBroker broker) {
            return broker.toBuilder()
                    .setEndpoint(endpoint(broker.getId(), listener))
                    .build();
        }
        Message.Builder copy = null;
        for (FieldDescriptor field : paths.computeIfAbsent(message.getDescriptorForType(), BrokerAddresses::paths)) {
            boolean isList = field.isRepeated();
            int count = isList ? message.getRepeatedFieldCount(field) : message.hasField(field) ? 1 : 0;
            for (int i = 0; i < count; i++) {
                Message value = located(
                        (Message) (isList ? message.getRepeatedField(field, i) : message.getField(field)), listener);
                if (value != null) {
                    copy = copy == null ? message.toBuilder() : copy;
                    copy = isList ? copy.setRepeatedField(field, i, value) : copy.setField(field, value);
                }
            }
        }
        return copy == null ? null : copy.build();
    }

    private static List<FieldDescriptor> paths(Descriptor type) {
        return type.getFields().stream()
                .filter(field -> canHoldAddress(field, new HashSet<>()))
                .toList();
    }

    private static boolean canHoldAddress(FieldDescriptor field, Set<Descriptor> visited) {
        if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE || !visited.add(field.getMessageType())) {
            return false;
        }
        Descriptor type = field.getMessageType();
        return WITH_ADDRESS.contains(type)
                || type.getFields().stream().anyMatch(inner -> canHoldAddress(inner, visited));
    }
}
