package dev.balsa.broker.peer.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.Endpoint;
import dev.balsa.proto.internal.v1.PeerHello;
import io.grpc.Status;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Classifies the statuses that gRPC reports for real socket failures. */
@Timeout(120)
class DisconnectReasonTest {
    private static final PeerHello HELLO =
            PeerHandshake.hello(new PeerIdentity(TestBroker.CLUSTER, 1, new UUID(1, 1)), ConnectionType.CONTROL);

    private final EventLoops loops = EventLoops.withThreads(1);
    private final CompletableFuture<Status> ended = new CompletableFuture<>();

    @AfterEach
    void close() {
        loops.close();
    }

    private static ServerSocket listen() throws IOException {
        ServerSocket socket = new ServerSocket();
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return socket;
    }

    private PeerStream connect(int port) {
        RaftChannels channels = new NettyRaftChannels(TestBroker.LONG_TIMEOUTS, loops, ChannelSecurity.PLAINTEXT);
        PeerStream connection =
                new PeerStream(channels.open(new Endpoint("127.0.0.1", port)), new PeerStream.Listener() {
                    @Override
                    public void onHello(PeerStream from, PeerHello hello) {}

                    @Override
                    public void onWritable(PeerStream from) {}

                    @Override
                    public void onClosed(PeerStream from, Status status) {
                        ended.complete(status);
                    }
                });
        connection.open();
        connection.send(HELLO);
        return connection;
    }

    private void assertReason(DisconnectReason expected, PeerStream connection) throws Exception {
        Status status = ended.get();
        assertEquals(expected, DisconnectReason.of(status), () -> status + ", cause " + status.getCause());
        connection.close("the test is over");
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
            PeerStream connection = connect(socket.getLocalPort());
            try (Socket accepted = socket.accept()) {
                accepted.setSoLinger(true, 0);
            }
            assertReason(DisconnectReason.RESET, connection);
        }
    }

    @Test
    void closedByPeer() throws Exception {
        try (TestBroker broker = new TestBroker(2, 0);
                ServerSocket socket = listen()) {
            CompletableFuture<PeerHello> response = new CompletableFuture<>();
            RaftChannels channels = new NettyRaftChannels(TestBroker.LONG_TIMEOUTS, loops, ChannelSecurity.PLAINTEXT);
            PeerStream connection = new PeerStream(
                    channels.open(new Endpoint("127.0.0.1", socket.getLocalPort())), new PeerStream.Listener() {
                        @Override
                        public void onHello(PeerStream from, PeerHello hello) {
                            response.complete(hello);
                        }

                        @Override
                        public void onWritable(PeerStream from) {}

                        @Override
                        public void onClosed(PeerStream from, Status status) {
                            ended.complete(status);
                        }
                    });
            connection.open();
            connection.send(HELLO);
            Socket client = socket.accept();
            Socket server = new Socket("127.0.0.1", broker.port());
            Thread.ofPlatform().daemon().start(() -> relay(client, server));
            Thread.ofPlatform().daemon().start(() -> relay(server, client));
            assertEquals(2, response.get().getBrokerId());
            client.shutdownOutput();
            assertReason(DisconnectReason.RESET, connection);
            client.close();
            server.close();
        }
    }

    @Test
    void closedLocally() throws Exception {
        try (ServerSocket socket = listen()) {
            PeerStream connection = connect(socket.getLocalPort());
            try (Socket accepted = socket.accept()) {
                accepted.setKeepAlive(true);
                connection.close("closed by the test");
                assertReason(DisconnectReason.OTHER, connection);
            }
        }
    }

    @Test
    void explicitStatusFromPeer() {
        assertEquals(
                DisconnectReason.REJECTED,
                DisconnectReason.of(Status.FAILED_PRECONDITION.withDescription("another cluster")));
        assertEquals(
                DisconnectReason.OTHER, DisconnectReason.of(Status.UNAVAILABLE.withDescription("this broker stops")));
        assertEquals(DisconnectReason.OTHER, DisconnectReason.of(Status.DATA_LOSS.withDescription("Network closed")));
    }

    private static void relay(Socket from, Socket to) {
        try {
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException closed) {
            System.getLogger(DisconnectReasonTest.class.getName())
                    .log(System.Logger.Level.DEBUG, "the relay ends", closed);
        }
    }
}
