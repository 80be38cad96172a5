package dev.balsa.broker.peer.transport;

import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.proto.internal.v1.ConnectRequest;
import dev.balsa.proto.internal.v1.ConnectResponse;
import dev.balsa.proto.internal.v1.PeerServiceGrpc;
import dev.balsa.raft.runtime.PeerListener;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;

/** Accepts peer connections. A new connection replaces the previous one of the same broker and type. */
final class ConnectionAcceptor implements BindableService {
    /** A large entry takes up to a sixteenth of the heap, and every peer may send one at the same moment. */
    static final int MAX_LARGE_ENTRIES = 4;

    private record Key(int brokerId, ConnectionType type) {}

    private final TransportDependencies dependencies;
    private final PeerListener listener;
    private final IntConsumer onPeerConnected;
    private final Map<Key, InboundConnection> connections = new ConcurrentHashMap<>();
    private final Map<Integer, AtomicLong> frames = new ConcurrentHashMap<>();
    private volatile boolean isClosed;

    /** @param onPeerConnected receives the broker id of each accepted connection */
    ConnectionAcceptor(TransportDependencies dependencies, PeerListener listener, IntConsumer onPeerConnected) {
        this.dependencies = dependencies;
        this.listener = listener;
        this.onPeerConnected = onPeerConnected;
    }

    @Override
    public ServerServiceDefinition bindService() {
        MethodDescriptor<ConnectRequest, ConnectResponse> method = PeerServiceGrpc.getConnectMethod();
        return ServerServiceDefinition.builder(ServiceDescriptor.newBuilder(PeerServiceGrpc.SERVICE_NAME)
                        .addMethod(method)
                        .build())
                .addMethod(method, ServerCalls.asyncBidiStreamingCall(this::open))
                .build();
    }

    PeerIdentity self() {
        return dependencies.self();
    }

    TransportSettings settings() {
        return dependencies.settings();
    }

    TransportCounters counters() {
        return dependencies.counters();
    }

    LeadershipTable leaderships() {
        return dependencies.leaderships();
    }

    PeerListener listener() {
        return listener;
    }

    void onAccepted(InboundConnection connection, int brokerId, ConnectionType type) {
        InboundConnection older = connections.put(new Key(brokerId, type), connection);
        if (older != null) {
            older.close(Status.ABORTED.withDescription("replaced by a newer connection from the same broker"));
        }
        if (isClosed) {
            connection.close(stopping());
        }
        onPeerConnected.accept(brokerId);
    }

    /** Approximate: each network thread may exceed the limit by one. */
    boolean hasCapacityForLargeEntry() {
        long receiving = connections.values().stream()
                .filter(InboundConnection::isReceivingLargeEntry)
                .count();
        return receiving < MAX_LARGE_ENTRIES;
    }

    void onClosed(InboundConnection connection) {
        connections.values().remove(connection);
    }

    void close() {
        isClosed = true;
        connections.values().forEach(connection -> connection.close(stopping()));
    }

    private StreamObserver<ConnectRequest> open(StreamObserver<ConnectResponse> responses) {
        ServerCallStreamObserver<ConnectResponse> call = (ServerCallStreamObserver<ConnectResponse>) responses;
        InboundConnection connection = new InboundConnection(call, this);
        call.disableAutoRequest();
        call.setOnCancelHandler(() -> onClosed(connection));
        call.request(1);
        return connection;
    }

    private static Status stopping() {
        return Status.UNAVAILABLE.withDescription("the broker is shutting down");
    }

    PeerAdmission admission() {
        return dependencies.admission();
    }

    void disconnect(int brokerId) {
        for (ConnectionType type : ConnectionType.values()) {
            InboundConnection connection = connections.remove(new Key(brokerId, type));
            if (connection != null) {
                connection.close(PeerHandshake.NOT_ADMITTED);
            }
        }
    }

    /** Counts what has arrived from a broker. */
    AtomicLong framesFrom(int brokerId) {
        return frames.computeIfAbsent(brokerId, _ -> new AtomicLong());
    }
}
