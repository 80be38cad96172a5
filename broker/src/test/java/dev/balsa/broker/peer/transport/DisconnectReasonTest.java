package dev.balsa.broker.peer.transport;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.Endpoint;
import dev.balsa.proto.internal.v1.PeerHello;
import dev.balsa.raft.ReplicaId;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Classifies the failures of real sockets. */
@Timeout(120)
class DisconnectReasonTest {
    private static final PeerHello HELLO =
            PeerHandshake.hello(new PeerIdentity(TestBroker.CLUSTER, 9, new UUID(1, 1)), ConnectionType.CONTROL, 0, 1);
    private static final byte[] REQUEST = FrameDecoderTest.withPreface(MemorySocket.encode(new Frame.Hello(HELLO)));

    private final EventLoops loops = EventLoops.withThreads(1);
    private final RaftChannels channels =
            new NettyRaftChannels(TestBroker.LONG_TIMEOUTS, 1, loops, ChannelSecurity.PLAINTEXT);

    @AfterEach
    void close() {
        channels.close();
        loops.close();
    }

    /** Sends a handshake, and returns why the connection has ended; OK if the handshake has succeeded. */
    static CompletableFuture<Status> attempt(RaftChannels channels, Endpoint address) {
        CompletableFuture<Status> ended = new CompletableFuture<>();
        var decoder = new FrameDecoder(new ReplicaId(9, new UUID(1, 1)), 0, new Semaphore(0), false);
        channels.thread(0).execute(() -> {
            PeerSocket socket = channels.open(address, 0);
            socket.listen(new PeerSocket.Listener() {
                @Override
                public void onOpened() {
                    socket.write(Unpooled.wrappedBuffer(REQUEST));
                    socket.flush();
                }

                @Override
                public void onBytes(ByteBuf bytes) {
                    try {
                        Frame frame = decoder.next(bytes);
                        if (frame != null) {
                            ended.complete(frame instanceof Frame.Close(Status status) ? status : Status.OK);
                        }
                    } catch (MalformedFrameException e) {
                        ended.completeExceptionally(e);
                    }
                }

                @Override
                public void onWritable() {}

                @Override
                public void onClosed(Status status) {
                    ended.complete(status);
                }
            });
        });
        return ended;
    }

    private static ServerSocket listen() throws IOException {
        return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    private CompletableFuture<Status> connect(int port) {
        return attempt(channels, new Endpoint("127.0.0.1", port));
    }

    private static void assertReason(DisconnectReason expected, CompletableFuture<Status> ended) {
        Status status = ended.join();
        assertEquals(expected, DisconnectReason.of(status), status::toString);
    }

    @Test
    void connectionRefused() throws Exception {
        int port;
        try (ServerSocket socket = listen()) {
            port = socket.getLocalPort();
        }
        assertReason(DisconnectReason.REFUSED, connect(port));
    }

    @Test
    void resetByPeer() throws Exception {
        try (ServerSocket socket = listen()) {
            CompletableFuture<Status> ended = connect(socket.getLocalPort());
            try (Socket accepted = socket.accept()) {
                accepted.setSoLinger(true, 0);
            }
            assertReason(DisconnectReason.RESET, ended);
        }
    }

    @Test
    void closedByPeer() throws Exception {
        try (ServerSocket socket = listen()) {
            CompletableFuture<Status> ended = connect(socket.getLocalPort());
            try (Socket accepted = socket.accept()) {
                assertArrayEquals(REQUEST, accepted.getInputStream().readNBytes(REQUEST.length));
            }
            assertReason(DisconnectReason.RESET, ended);
        }
    }

    @Test
    void aStartingNodeIsNotDead() throws Exception {
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        Server server = PeerListeners.builder(
                        address,
                        null,
                        WrongPortLog.silent(),
                        TestBroker.LONG_TIMEOUTS,
                        loops,
                        Runnable::run,
                        TcpPeerTransport::reject)
                .build()
                .start();
        try {
            assertEquals(
                    Status.Code.UNIMPLEMENTED, connect(server.getPort()).join().getCode());
        } finally {
            server.shutdownNow();
        }
    }

    /** As Netty reports them with a German locale. */
    @Test
    void translatedMessages() {
        var refused = new ConnectException("connect(..) failed with error(-111): Verbindungsaufbau abgelehnt");
        assertEquals(DisconnectReason.REFUSED, DisconnectReason.of(NettyPeerSocket.failure(refused)));
        var reset = new IOException("read(..) failed with error(-104): Die Verbindung wurde ...");
        assertEquals(DisconnectReason.RESET, DisconnectReason.of(NettyPeerSocket.failure(reset)));
    }

    @Test
    void explicitStatusFromPeer() {
        assertEquals(
                DisconnectReason.REJECTED,
                DisconnectReason.of(Status.FAILED_PRECONDITION.withDescription("another cluster")));
        assertEquals(
                DisconnectReason.OTHER, DisconnectReason.of(Status.UNAVAILABLE.withDescription("Connection reset")));
    }
}
