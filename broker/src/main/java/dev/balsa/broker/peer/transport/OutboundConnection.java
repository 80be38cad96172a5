package dev.balsa.broker.peer.transport;

import dev.balsa.common.net.Backoff;
import dev.balsa.common.net.Endpoint;
import dev.balsa.proto.internal.v1.PeerHello;
import dev.balsa.raft.runtime.PeerListener;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An outbound connection to one peer. Reconnects indefinitely and drops messages while disconnected. Thread-safe: all
 * state changes run on the thread of its event loop.
 */
final class OutboundConnection implements PeerSocket.Listener {
    private static final System.Logger LOG = System.getLogger(OutboundConnection.class.getName());

    private static final long FIRST_WARNING_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long WARNING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Receives connection events, on any thread. */
    interface Listener {
        /** Called before the connection carries any message. */
        void onHandshake(PeerHello peer);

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

    /** The two halves of an established connection. */
    private record Established(FrameWriter writer, FrameReader reader, IdleTimer silence) {}

    private final int peerId;
    private final int loop;
    private final ConnectionType type;
    private final PeerThread thread;
    private final QueueCapacity capacity;
    private final TransportDependencies dependencies;
    private final PeerListener receiver;
    private final Listener listener;
    private final Backoff backoff;

    private volatile State state = State.WAITING;
    private int retries;
    private @Nullable Endpoint address;
    private @Nullable RoutedSocket routed;
    private @Nullable FrameDecoder decoder;
    private long attempt;
    private boolean isPeerSeen;
    private long connectingSinceNanos;
    private long nextWarningNanos;
    private @Nullable String lastRejection;
    private volatile @Nullable Established established;

    /** @param loop the event loop whose data it carries, or {@link RaftChannels#CONTROL} */
    OutboundConnection(
            int peerId,
            int loop,
            QueueCapacity capacity,
            TransportDependencies dependencies,
            PeerListener receiver,
            Listener listener) {
        TransportSettings settings = dependencies.settings();
        this.peerId = peerId;
        this.loop = loop;
        this.type = loop == RaftChannels.CONTROL ? ConnectionType.CONTROL : ConnectionType.DATA;
        this.thread = dependencies.channels().thread(loop);
        this.capacity = capacity;
        this.dependencies = dependencies;
        this.receiver = receiver;
        this.listener = listener;
        this.nextWarningNanos = dependencies.clock().nanos() + FIRST_WARNING_NANOS;
        this.backoff = new Backoff(
                settings.reconnectMin().toMillis(), settings.reconnectMax().toMillis(), dependencies.random());
    }

    ConnectionType type() {
        return type;
    }

    boolean isUp() {
        return established != null;
    }

    /** Returns null while disconnected. */
    @Nullable
    FrameWriter writer() {
        Established current = established;
        return current == null ? null : current.writer();
    }

    /** Connects to this address from now on; null if the broker has none. */
    void useAddress(@Nullable Endpoint current) {
        thread.execute(() -> {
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
        thread.execute(() -> {
            if (state == State.UP) {
                onFailure(PeerHandshake.NOT_ADMITTED);
            }
        });
    }

    /** Skips the reconnect backoff, because the peer is known to be alive or has a new route. */
    void retryNow() {
        thread.execute(() -> {
            if (state == State.WAITING) {
                retries = 0;
                connect();
            } else if (routed != null && routed.isOutdated(dependencies.routes())) {
                retries = 0;
                closeAndRetry("the route has changed", DisconnectReason.OTHER);
            } else {
                // The attempt in flight may still target the peer's previous process.
                isPeerSeen = state == State.CONNECTING;
            }
        });
    }

    /**
     * Times out a stalled handshake or a silent peer, and sends keepalive frames. Call it once per check interval, on
     * one thread. It wakes the connection's thread only if there is something to do.
     */
    void maintain() {
        TransportSettings settings = dependencies.settings();
        Established current = established;
        if (current == null) {
            if (state == State.CONNECTING) {
                thread.execute(this::checkHandshake);
            }
            return;
        }
        if (type == ConnectionType.CONTROL) {
            current.writer().keepAlive(settings.idlePingInterval());
        }
        if (current.reader().isWaiting() || dependencies.isPaused().getAsBoolean()) {
            current.silence().onUse();
        }
        if (current.silence().check(settings.silenceTimeout())) {
            thread.execute(() -> {
                if (current.equals(established)) {
                    closeAndRetry("the peer is silent", DisconnectReason.OTHER);
                }
            });
        }
    }

    /** Continues after a pause fault. */
    void resume() {
        thread.execute(() -> {
            if (routed != null) {
                routed.socket().resume();
            }
        });
    }

    void close() {
        thread.execute(() -> {
            // The last messages hand over leaderships.
            FrameWriter writer = writer();
            if (writer != null) {
                writer.drain();
            }
            state = State.CLOSED;
            disconnect();
        });
    }

    // Events of the current socket

    @Override
    public void onOpened() {
        // Stamped only now: the peer rejects journal positions that a probe has overtaken while this connected.
        PeerHello hello = PeerHandshake.hello(
                dependencies.self(),
                type,
                Math.max(0, loop),
                dependencies.channels().loops());
        FrameCodec.write(socket(), new Frame.Hello(dependencies.admission().stamp(hello)));
        socket().flush();
    }

    @Override
    public void onBytes(ByteBuf bytes) {
        try {
            if (state == State.CONNECTING) {
                onFirstFrame(Objects.requireNonNull(decoder).next(bytes));
            }
            Established current = established;
            if (current != null && !dependencies.isPaused().getAsBoolean()) {
                current.silence().onUse();
                Status closing = current.reader().read(bytes);
                if (closing != null) {
                    onFailure(closing);
                }
            }
        } catch (MalformedFrameException e) {
            if (state != State.UP) {
                onFailure(PeerHandshake.OTHER_PROTOCOL);
                return;
            }
            dependencies.counters().badFrames.increment();
            LOG.log(Level.ERROR, () -> "broker " + peerId + " sent a corrupt frame; closing its connection", e);
            onFailure(Status.DATA_LOSS.withDescription("corrupt frame: " + e.getMessage()));
        }
    }

    @Override
    public void onWritable() {
        FrameWriter writer = writer();
        if (writer != null) {
            writer.onWritable();
        }
    }

    @Override
    public void onClosed(Status status) {
        onFailure(status);
    }

    // Called only on the connection's thread

    private void connect() {
        Endpoint target = address;
        if (target == null) {
            return;
        }
        attempt++;
        state = State.CONNECTING;
        connectingSinceNanos = dependencies.clock().nanos();
        decoder = dependencies.newDecoder(/* hasPreface= */ false);
        routed = RoutedSocket.open(dependencies, target.toString(), loop, List.of(), this);
    }

    private void checkHandshake() {
        long elapsedNanos = dependencies.clock().nanos() - connectingSinceNanos;
        if (state == State.CONNECTING
                && elapsedNanos > dependencies.settings().handshakeTimeout().toNanos()) {
            closeAndRetry("the handshake timed out", DisconnectReason.OTHER);
        }
    }

    private void onFirstFrame(@Nullable Frame frame) throws MalformedFrameException {
        switch (frame) {
            case null -> {}
            case Frame.Close(Status status) -> onFailure(status);
            case Frame.Hello(PeerHello hello) -> {
                Status rejection = PeerHandshake.validate(hello, dependencies.self(), peerId);
                if (rejection != null) {
                    onFailure(rejection);
                } else if (dependencies.admission().admits(hello)) {
                    onEstablished(hello);
                } else {
                    onFailure(PeerHandshake.NOT_ADMITTED);
                }
            }
            default -> throw new MalformedFrameException("the first frame is not a handshake");
        }
    }

    private void onEstablished(PeerHello hello) {
        TransportSettings settings = dependencies.settings();
        PeerIdentity peer = PeerHandshake.identity(hello);
        FrameDecoder frames = Objects.requireNonNull(decoder);
        frames.establish(peer.replica());
        listener.onHandshake(hello);
        FrameWriter writer = new FrameWriter(
                socket(),
                type,
                peer,
                capacity,
                dependencies.payloadsOf(loop),
                dependencies,
                () -> listener.onMessagesDropped(this));
        established = new Established(
                writer,
                new FrameReader(socket(), frames, settings.receiveWindowBytes(), dependencies, receiver),
                new IdleTimer(settings.checkInterval()));
        state = State.UP;
        isPeerSeen = false;
        retries = 0;
        lastRejection = null;
        LOG.log(Level.INFO, () -> "The " + name() + " at " + address + " is up");
        if (type == ConnectionType.CONTROL) {
            writer.announce(dependencies.leaderships().ownLeaderships().keySet());
        }
        listener.onConnected(this);
    }

    private PeerSocket socket() {
        return Objects.requireNonNull(routed).socket();
    }

    private String name() {
        boolean isOneOfSeveral =
                type == ConnectionType.DATA && dependencies.channels().loops() > 1;
        return type + " connection" + (isOneOfSeveral ? " of event loop " + loop : "") + " to broker " + peerId;
    }

    private void onFailure(Status status) {
        DisconnectReason cause = DisconnectReason.of(status);
        String description = Objects.requireNonNullElse(
                PeerTlsErrors.describe(status), status.getCode() + ": " + status.getDescription());
        boolean needsOperator = cause == DisconnectReason.REJECTED || PeerTlsErrors.describe(status) != null;
        if (needsOperator && type == ConnectionType.CONTROL && !description.equals(lastRejection)) {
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
        state = State.WAITING;
        disconnect();
        if (wasUp) {
            dependencies.counters().connectionsLost.increment();
            nextWarningNanos = dependencies.clock().nanos() + FIRST_WARNING_NANOS;
            LOG.log(Level.INFO, () -> "The " + name() + " was lost: " + reason);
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
        long scheduledAfter = attempt;
        Runnable retry = () -> thread.execute(() -> {
            if (state == State.WAITING && attempt == scheduledAfter) {
                connect();
            }
        });
        if (pauseNanos == 0) {
            retry.run();
        } else {
            dependencies.schedule(pauseNanos, retry);
        }
    }

    private void disconnect() {
        FrameWriter writer = writer();
        established = null;
        if (routed != null) {
            routed.socket().close();
            routed = null;
        }
        if (decoder != null) {
            decoder.close();
            decoder = null;
        }
        if (writer != null) {
            writer.close();
        }
    }
}
