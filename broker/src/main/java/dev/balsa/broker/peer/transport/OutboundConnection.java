package dev.balsa.broker.peer.transport;

import dev.balsa.common.concurrent.SerialExecutor;
import dev.balsa.common.net.Backoff;
import dev.balsa.common.net.Endpoint;
import dev.balsa.proto.internal.v1.PeerFrame;
import dev.balsa.proto.internal.v1.PeerHello;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.GroupMessage;
import io.grpc.Status;
import java.lang.System.Logger.Level;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * An outbound connection to one peer. Reconnects indefinitely and drops messages while disconnected. Thread-safe: all
 * state changes run in a {@link SerialExecutor}.
 */
final class OutboundConnection implements PeerStream.Listener {
    private static final System.Logger LOG = System.getLogger(OutboundConnection.class.getName());

    private static final long FIRST_WARNING_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long WARNING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Receives connection events, on any thread. */
    interface Listener {
        void onConnected(OutboundConnection connection);

        /** @param wasUp whether the connection was established, so that messages may have been lost */
        void onDisconnected(OutboundConnection connection, DisconnectReason cause, boolean wasUp);

        void onMessagesDropped(OutboundConnection connection);
    }

    private enum State {
        WAITING,
        CONNECTING,
        UP,
        CLOSED
    }

    private final int peerId;
    private final ConnectionType type;
    private final TransportDependencies dependencies;
    private final Listener listener;
    private final Backoff backoff;
    private final FrameQueue queue;
    private final SerialExecutor tasks = new SerialExecutor(OutboundConnection::onTaskFailed);

    private State state = State.WAITING;
    private int retries;
    private @Nullable Endpoint address;
    private @Nullable PeerStream stream;
    private long attempt;
    private boolean isPeerSeen;
    private boolean isHelloSent;
    private long connectingSinceNanos;
    private long lastSentNanos;
    private long nextWarningNanos;
    private @Nullable String lastRejection;
    private volatile boolean isUp;
    private volatile int peerMaxBatchBytes;

    OutboundConnection(int peerId, ConnectionType type, TransportDependencies dependencies, Listener listener) {
        TransportSettings settings = dependencies.settings();
        this.peerId = peerId;
        this.type = type;
        this.dependencies = dependencies;
        this.listener = listener;
        this.nextWarningNanos = dependencies.clock().nanos() + FIRST_WARNING_NANOS;
        this.backoff = new Backoff(
                settings.reconnectMin().toMillis(), settings.reconnectMax().toMillis(), dependencies.random());
        int maxBytes = type == ConnectionType.DATA ? settings.dataQueueBytes() : settings.controlQueueBytes();
        this.queue = new FrameQueue(
                settings,
                dependencies.leaderships(),
                dependencies.self().brokerId(),
                maxBytes,
                dependencies.largeEntries());
    }

    ConnectionType type() {
        return type;
    }

    boolean isUp() {
        return isUp;
    }

    /** The limit in the peer's last handshake, or 0. */
    int peerMaxBatchBytes() {
        return peerMaxBatchBytes;
    }

    void send(List<GroupMessage> messages) {
        if (!isUp) {
            recordDrop(messages.size(), dependencies.counters().droppedNotConnected);
            return;
        }
        long bytes = 0;
        Entry large = null;
        for (GroupMessage message : messages) {
            bytes += FrameQueue.chargedBytes(message);
            if (large == null) {
                large = FrameQueue.largeEntry(message);
            }
        }
        if ((large != null || bytes > dependencies.settings().dataQueueBytes()) && messages.size() > 1) {
            // Together they might never fit, and Raft would send them together again.
            messages.forEach(message -> send(List.of(message)));
            return;
        }
        if (!(large == null ? queue.tryReserve(bytes) : queue.tryReserve(bytes, large))) {
            recordDrop(messages.size(), dependencies.counters().droppedQueueFull);
            return;
        }
        tasks.execute(() -> {
            queue.add(messages);
            if (state == State.UP) {
                drainQueue();
            } else {
                dropQueue();
            }
        });
    }

    /**
     * Announces that this broker leads the Raft groups. Skipped while disconnected, since each new connection sends all
     * announcements.
     */
    void announce(Collection<RaftGroupId> groups) {
        tasks.execute(() -> {
            if (state == State.UP) {
                queue.announce(groups);
                drainQueue();
            }
        });
    }

    /** Connects to this address from now on; null if the broker has none. */
    void useAddress(@Nullable Endpoint current) {
        tasks.execute(() -> {
            if (state == State.CLOSED || Objects.equals(address, current)) {
                return;
            }
            address = current;
            retries = 0;
            closeAndRetry("the peer's address changed", DisconnectReason.OTHER);
        });
    }

    /** Drops an established connection, so that the handshake is repeated. */
    void reconnect() {
        tasks.execute(() -> {
            if (state == State.UP) {
                onFailure(PeerHandshake.NOT_ADMITTED);
            }
        });
    }

    /** Skips the reconnect backoff, because the peer is known to be alive. */
    void retryNow() {
        tasks.execute(() -> {
            if (state == State.WAITING) {
                retries = 0;
                connect();
            } else {
                // The attempt in flight may still target the peer's previous process.
                isPeerSeen = state == State.CONNECTING;
            }
        });
    }

    /** Times out stalled handshakes and sends keepalive frames. Call it periodically. */
    void maintain() {
        tasks.execute(() -> {
            long now = dependencies.clock().nanos();
            if (state == State.CONNECTING
                    && now - connectingSinceNanos
                            > dependencies.settings().handshakeTimeout().toNanos()) {
                closeAndRetry("the handshake timed out", DisconnectReason.OTHER);
            } else if (state == State.UP
                    && type == ConnectionType.CONTROL
                    && now - lastSentNanos
                            > dependencies.settings().idlePingInterval().toNanos()
                    && isWritable()) {
                transmit(PeerFrame.newBuilder().setAlive(true).build());
            }
        });
    }

    void close() {
        tasks.execute(() -> {
            isUp = false;
            state = State.CLOSED;
            disconnect("the broker is shutting down");
            queue.clear();
        });
    }

    // Stream callbacks

    @Override
    public void onHello(PeerStream from, PeerHello hello) {
        tasks.execute(() -> {
            if (from != stream || state != State.CONNECTING) {
                return;
            }
            Status rejection = PeerHandshake.validate(hello, dependencies.self(), peerId);
            if (rejection != null) {
                onFailure(rejection);
            } else if (dependencies.admission().admits(hello)) {
                peerMaxBatchBytes = hello.getMaxBatchBytes();
                onEstablished();
            } else {
                onFailure(PeerHandshake.NOT_ADMITTED);
            }
        });
    }

    @Override
    public void onWritable(PeerStream from) {
        tasks.execute(() -> {
            if (from == stream && state == State.UP) {
                drainQueue();
            } else if (from == stream && !isHelloSent) {
                // Stamped only now: the peer rejects journal positions that a probe has overtaken while this connected.
                isHelloSent = true;
                from.send(dependencies.admission().stamp(PeerHandshake.hello(dependencies.self(), type)));
            }
        });
    }

    @Override
    public void onClosed(PeerStream from, Status status) {
        tasks.execute(() -> {
            if (from == stream) {
                onFailure(status);
            }
        });
    }

    // Called only from serial tasks

    private static void onTaskFailed(Throwable thrown) {
        if (thrown instanceof Error error) {
            throw error;
        }
        LOG.log(Level.ERROR, "A peer connection task failed", thrown);
    }

    private void connect() {
        Endpoint target = address;
        if (target == null) {
            return;
        }
        attempt++;
        state = State.CONNECTING;
        connectingSinceNanos = dependencies.clock().nanos();
        RaftChannels channels = dependencies.channels();
        PeerStream opened = new PeerStream(
                type == ConnectionType.DATA ? channels.openForData(target) : channels.open(target), this);
        stream = opened;
        isHelloSent = false;
        opened.open();
    }

    private void onEstablished() {
        state = State.UP;
        isUp = true;
        isPeerSeen = false;
        retries = 0;
        lastRejection = null;
        lastSentNanos = dependencies.clock().nanos();
        LOG.log(Level.INFO, () -> "The " + type + " connection to broker " + peerId + " at " + address + " is up");
        if (type == ConnectionType.CONTROL) {
            queue.announce(dependencies.leaderships().ownLeaderships().keySet());
        }
        listener.onConnected(this);
        drainQueue();
    }

    private void drainQueue() {
        while (!queue.isEmpty() && isWritable()) {
            transmit(queue.next());
        }
    }

    private boolean isWritable() {
        PeerStream current = stream;
        return current != null && current.isReady();
    }

    private void transmit(PeerFrame frame) {
        PeerStream current = stream;
        if (current != null) {
            current.send(frame);
            lastSentNanos = dependencies.clock().nanos();
            dependencies.counters().framesSent.increment();
        }
    }

    private void onFailure(Status status) {
        DisconnectReason cause = DisconnectReason.of(status);
        String description = Objects.requireNonNullElse(
                PeerTlsErrors.describe(status), status.getCode() + ": " + status.getDescription());
        boolean needsOperator = cause == DisconnectReason.REJECTED || PeerTlsErrors.describe(status) != null;
        if (needsOperator && !description.equals(lastRejection)) {
            lastRejection = description;
            LOG.log(Level.WARNING, () -> "broker " + peerId + " at " + address + " cannot be a peer: " + description);
        }
        // A starting broker serves only the bootstrap calls on its peer listener.
        boolean isNotServed = status.getCode() == Status.Code.UNIMPLEMENTED;
        closeAndRetry(isNotServed ? "it is still starting, or this is not its peer listener" : description, cause);
    }

    /** Abandons the current connection or attempt and schedules the next one. */
    private void closeAndRetry(String reason, DisconnectReason cause) {
        boolean wasUp = state == State.UP;
        boolean wasTried = state != State.WAITING;
        isUp = false;
        state = State.WAITING;
        disconnect(reason);
        dropQueue();
        if (wasUp) {
            dependencies.counters().connectionsLost.increment();
            nextWarningNanos = dependencies.clock().nanos() + FIRST_WARNING_NANOS;
            LOG.log(Level.INFO, () -> "The " + type + " connection to broker " + peerId + " was lost: " + reason);
        }
        if (wasTried) {
            warnUnreachable(cause == DisconnectReason.REFUSED ? "connection refused" : reason);
            listener.onDisconnected(this, cause, wasUp);
        }
        scheduleConnect();
    }

    private void warnUnreachable(String reason) {
        long now = dependencies.clock().nanos();
        if (type == ConnectionType.CONTROL && now - nextWarningNanos >= 0) {
            nextWarningNanos = now + WARNING_INTERVAL_NANOS;
            LOG.log(
                    Level.WARNING,
                    () -> "Cannot reach broker " + peerId + " at " + address + " (" + reason
                            + "); retrying. Check that it is running and that the address is correct");
        }
    }

    private void scheduleConnect() {
        if (isPeerSeen) {
            isPeerSeen = false;
            retries = 0;
        }
        long pauseNanos = backoff.equalJitterNanos(retries++);
        if (pauseNanos == 0) {
            connect();
            return;
        }
        long scheduledAfter = attempt;
        dependencies.schedule(
                pauseNanos,
                () -> tasks.execute(() -> {
                    if (state == State.WAITING && attempt == scheduledAfter) {
                        connect();
                    }
                }));
    }

    private void disconnect(String reason) {
        PeerStream current = stream;
        stream = null;
        if (current != null) {
            current.close(reason);
        }
    }

    private void dropQueue() {
        int count = queue.clear();
        if (count > 0) {
            recordDrop(count, dependencies.counters().droppedNotConnected);
        }
    }

    private void recordDrop(int count, LongAdder counter) {
        counter.add(count);
        listener.onMessagesDropped(this);
    }
}
