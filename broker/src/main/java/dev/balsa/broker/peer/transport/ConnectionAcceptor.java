package dev.balsa.broker.peer.transport;

import dev.balsa.proto.internal.v1.PeerHello;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.PeerListener;
import io.grpc.Status;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Accepts peer connections. A new connection replaces the previous one of the same broker, type and event loop.
 * Thread-safe.
 */
final class ConnectionAcceptor {
    /** Each holds at most one read and one write buffer per direction. */
    private static final int MAX_RELAYS = 512;

    private final TransportDependencies dependencies;
    private final PeerListener listener;
    private final IntConsumer onPeerConnected;
    private final Predicate<String> isConnectedTo;

    // Guarded by this. Their order is fixed, so that simulations are deterministic.
    private final Set<InboundConnection> connections = new LinkedHashSet<>();
    private final Set<DetourRelay> relays = new LinkedHashSet<>();
    private boolean isClosed;

    /** By broker id: the data connection of each of its event loops, and then its control connection. */
    private final Map<Integer, AtomicReferenceArray<@Nullable InboundConnection>> established =
            new ConcurrentHashMap<>();

    private final Map<Integer, AtomicLong> reads = new ConcurrentHashMap<>();
    private final Map<Integer, QueueCapacity> responseCapacities = new ConcurrentHashMap<>();

    /**
     * @param onPeerConnected receives the broker id of each accepted connection
     * @param isConnectedTo whether an endpoint is that of a connected peer, so that a detour reaches no other address
     */
    ConnectionAcceptor(
            TransportDependencies dependencies,
            PeerListener listener,
            IntConsumer onPeerConnected,
            Predicate<String> isConnectedTo) {
        this.dependencies = dependencies;
        this.listener = listener;
        this.onPeerConnected = onPeerConnected;
        this.isConnectedTo = isConnectedTo;
    }

    /** Call it on the socket's thread. */
    synchronized void accept(PeerSocket socket) {
        if (isClosed) {
            FrameCodec.reject(socket, stopping());
            return;
        }
        InboundConnection connection = new InboundConnection(socket, this, dependencies);
        connections.add(connection);
        socket.listen(connection);
    }

    PeerListener listener() {
        return listener;
    }

    /** Returns the connection on which a broker sends the data of a Raft group, or null. */
    @Nullable
    FrameWriter dataConnection(int brokerId, RaftGroupId group) {
        var slots = established.get(brokerId);
        InboundConnection connection = slots == null ? null : slots.get(group.shard(slots.length() - 1));
        return connection == null ? null : connection.writer();
    }

    /** Counts the reads from a broker's connections. */
    AtomicLong readsFrom(int brokerId) {
        return reads.computeIfAbsent(brokerId, _ -> new AtomicLong());
    }

    QueueCapacity responseCapacity(int brokerId) {
        return responseCapacities.computeIfAbsent(
                brokerId,
                _ -> new QueueCapacity(dependencies.settings().controlQueueBytes(), dependencies.largeEntries()));
    }

    void onAccepted(InboundConnection connection, PeerHello hello, ConnectionType type) {
        Status replaced = Status.ABORTED.withDescription("replaced by a newer connection from the same broker");
        int loops = hello.getLoopCount();
        synchronized (this) {
            var slots = established.get(hello.getBrokerId());
            if (slots == null || slots.length() != loops + 1) {
                closeAll(hello.getBrokerId(), replaced);
                slots = new AtomicReferenceArray<>(loops + 1);
                established.put(hello.getBrokerId(), slots);
            }
            InboundConnection older =
                    slots.getAndSet(type == ConnectionType.DATA ? hello.getLoop() : loops, connection);
            if (older != null) {
                older.close(replaced);
            }
        }
        onPeerConnected.accept(hello.getBrokerId());
    }

    synchronized void onClosed(InboundConnection connection, int brokerId) {
        connections.remove(connection);
        var slots = established.get(brokerId);
        for (int i = 0; slots != null && i < slots.length(); i++) {
            slots.compareAndSet(i, connection, null);
        }
    }

    /** Hands the socket to a relay, on the loop's thread. Returns false if there is no route. */
    synchronized boolean relay(PeerSocket socket, Frame.DetourRequest request, int loop) {
        if (isClosed
                || relays.size() >= MAX_RELAYS
                || request.path().contains(dependencies.self().brokerId())
                || !isConnectedTo.test(request.endpoint())) {
            return false;
        }
        DetourRelay relay = new DetourRelay(socket, dependencies, this::onRelayClosed);
        relays.add(relay);
        relay.start(request, loop);
        return true;
    }

    synchronized void checkRoutes() {
        relays.forEach(DetourRelay::checkRoute);
    }

    synchronized void maintain() {
        connections.forEach(InboundConnection::maintain);
    }

    synchronized void resume() {
        connections.forEach(InboundConnection::resume);
        relays.forEach(DetourRelay::resume);
    }

    synchronized void disconnect(int brokerId) {
        closeAll(brokerId, PeerHandshake.NOT_ADMITTED);
    }

    synchronized void close() {
        isClosed = true;
        connections.forEach(connection -> connection.close(stopping()));
        relays.forEach(DetourRelay::close);
    }

    private synchronized void onRelayClosed(DetourRelay relay) {
        relays.remove(relay);
    }

    private void closeAll(int brokerId, Status status) {
        var slots = established.remove(brokerId);
        for (int i = 0; slots != null && i < slots.length(); i++) {
            InboundConnection connection = slots.get(i);
            if (connection != null) {
                connection.close(status);
            }
        }
    }

    private static Status stopping() {
        return Status.UNAVAILABLE.withDescription("the broker is shutting down");
    }
}
