package dev.balsa.broker.peer.transport;

import dev.balsa.proto.internal.v1.PeerHello;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.lang.System.Logger.Level;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A connection that a peer has opened. After its first frame it moves to the thread of the event loop that will process
 * its messages. A data connection also carries the responses to them. Confined to the socket's thread, except where
 * noted.
 */
final class InboundConnection implements PeerSocket.Listener {
    private static final System.Logger LOG = System.getLogger(InboundConnection.class.getName());

    private static final int MIN_WINDOW_BYTES = 64 << 10;

    private final PeerSocket socket;
    private final ConnectionAcceptor acceptor;
    private final TransportDependencies dependencies;
    private final FrameDecoder decoder;
    private final long acceptedNanos;
    private final IdleTimer silence;
    private boolean hasFirstFrame;
    private int peerId;
    private AtomicLong reads = new AtomicLong();
    private @Nullable FrameReader reader;
    private volatile @Nullable FrameWriter writer;
    private volatile boolean isIncomplete;

    InboundConnection(PeerSocket socket, ConnectionAcceptor acceptor, TransportDependencies dependencies) {
        this.socket = socket;
        this.acceptor = acceptor;
        this.dependencies = dependencies;
        this.decoder = dependencies.newDecoder(/* hasPreface= */ true);
        this.silence = new IdleTimer(dependencies.settings().checkInterval());
        this.acceptedNanos = dependencies.clock().nanos();
    }

    /** Returns null during the handshake. Thread-safe. */
    @Nullable
    FrameWriter writer() {
        return writer;
    }

    /** Times out a stalled handshake or request, and sends keepalive frames. Call it once per check interval. */
    void maintain() {
        TransportSettings settings = dependencies.settings();
        FrameWriter established = writer;
        if (established != null) {
            established.keepAlive(settings.keepAliveInterval());
            // The kernel of a frozen peer keeps the connection alive, and with it the memory of a partial request.
            if (!isIncomplete
                    || Objects.requireNonNull(reader).isWaiting()
                    || dependencies.isPaused().getAsBoolean()) {
                silence.onUse();
            }
            if (silence.check(settings.silenceTimeout())) {
                close(Status.DEADLINE_EXCEEDED.withDescription("the rest of a request did not arrive"));
            }
        } else if (dependencies.clock().nanos() - acceptedNanos
                > settings.handshakeTimeout().toNanos()) {
            close(Status.DEADLINE_EXCEEDED.withDescription("the handshake timed out"));
        }
    }

    /** Continues after a pause fault. Thread-safe. */
    void resume() {
        onThread(socket::resume);
    }

    /** Thread-safe. */
    void close(Status status) {
        onThread(() -> reject(status));
    }

    @Override
    public void onBytes(ByteBuf bytes) {
        if (dependencies.isPaused().getAsBoolean()) {
            return;
        }
        try {
            if (reader != null) {
                reads.incrementAndGet();
                if (reader.read(bytes) != null) {
                    throw new MalformedFrameException("only the accepting broker gives a reason for closing");
                }
                silence.onUse();
                isIncomplete = decoder.isIncomplete();
            } else if (!hasFirstFrame) {
                onFirstFrame(decoder.next(bytes));
            }
        } catch (MalformedFrameException e) {
            dependencies.counters().badFrames.increment();
            if (reader == null) {
                reject(Status.INVALID_ARGUMENT.withDescription("malformed handshake: " + e.getMessage()));
                return;
            }
            LOG.log(Level.ERROR, () -> "broker " + peerId + " sent a corrupt frame; closing its connection", e);
            reject(Status.DATA_LOSS.withDescription("corrupt frame: " + e.getMessage()));
        }
    }

    @Override
    public void onWritable() {
        FrameWriter established = writer;
        if (established != null) {
            established.onWritable();
        }
    }

    @Override
    public void onClosed(Status status) {
        acceptor.onClosed(this, peerId);
        decoder.close();
        FrameWriter established = writer;
        if (established != null) {
            established.close();
        }
    }

    private void onFirstFrame(@Nullable Frame frame) throws MalformedFrameException {
        hasFirstFrame = frame != null;
        switch (frame) {
            case null -> {}
            case Frame.Hello(PeerHello hello) -> onHello(hello);
            case Frame.DetourRequest request -> {
                int loop = request.loop() < 0 ? RaftChannels.CONTROL : localLoop(request.loop());
                socket.moveTo(dependencies.channels().thread(loop), () -> relay(request, loop));
            }
            default -> throw new MalformedFrameException("the first frame is not a handshake");
        }
    }

    private void relay(Frame.DetourRequest request, int loop) {
        if (acceptor.relay(socket, request, loop)) {
            acceptor.onClosed(this, peerId);
        } else {
            reject(Status.UNAVAILABLE.withDescription(
                    "broker " + dependencies.self().brokerId() + " has no route to " + request.endpoint()));
        }
    }

    private void onHello(PeerHello hello) {
        Status rejection = PeerHandshake.validate(hello, dependencies.self());
        ConnectionType type = ConnectionType.ofCode(hello.getConnectionType());
        if (rejection != null || type == null) {
            dependencies.counters().rejectedHandshakes.increment();
            reject(rejection == null ? Status.INVALID_ARGUMENT : rejection);
            return;
        }
        int loop = type == ConnectionType.DATA ? localLoop(hello.getLoop()) : RaftChannels.CONTROL;
        socket.moveTo(dependencies.channels().thread(loop), () -> establish(hello, type));
    }

    private int localLoop(int peerLoop) {
        return peerLoop % dependencies.channels().loops();
    }

    private void establish(PeerHello hello, ConnectionType type) {
        if (!dependencies.admission().admits(hello)) {
            reject(PeerHandshake.NOT_ADMITTED);
            return;
        }
        TransportSettings settings = dependencies.settings();
        PeerIdentity peer = PeerHandshake.identity(hello);
        int loops = dependencies.channels().loops();
        int peerLoops = hello.getLoopCount();
        peerId = peer.brokerId();
        reads = acceptor.readsFrom(peerId);
        reads.incrementAndGet();
        decoder.establish(peer.replica());
        // A peer with more event loops than this broker must not take more of its memory.
        long windowBytes = type == ConnectionType.DATA && peerLoops > loops
                ? Math.max(MIN_WINDOW_BYTES, (long) settings.receiveWindowBytes() * loops / peerLoops)
                : settings.receiveWindowBytes();
        reader = new FrameReader(socket, decoder, windowBytes, dependencies, acceptor.listener());
        writer = new FrameWriter(
                socket,
                type,
                peer,
                acceptor.responseCapacity(peerId),
                new SharedPayloads(dependencies.counters()),
                dependencies,
                () -> {});
        acceptor.onAccepted(this, hello, type);
        // A revocation since the first check has not found this connection.
        if (!dependencies.admission().admits(hello)) {
            reject(PeerHandshake.NOT_ADMITTED);
            return;
        }
        PeerHello response = PeerHandshake.hello(dependencies.self(), type, hello.getLoop(), loops);
        FrameCodec.write(socket, new Frame.Hello(dependencies.admission().stamp(response)));
        socket.flush();
        socket.resume();
    }

    private void reject(Status status) {
        FrameWriter established = writer;
        if (established != null) {
            established.drain();
        }
        FrameCodec.reject(socket, status);
        onClosed(status);
    }

    /** Follows the socket if it moves before the task runs. */
    private void onThread(Runnable task) {
        PeerThread thread = socket.thread();
        thread.execute(() -> {
            if (thread.equals(socket.thread())) {
                task.run();
            } else {
                onThread(task);
            }
        });
    }
}
