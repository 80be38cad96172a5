package dev.balsa.broker.security;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.config.PeerTlsMode;
import dev.balsa.broker.peer.transport.EventLoops;
import dev.balsa.broker.peer.transport.NettyCallChannels;
import dev.balsa.broker.peer.transport.PeerListeners;
import dev.balsa.broker.peer.transport.TcpPeerTransport;
import dev.balsa.broker.peer.transport.TransportSettings;
import dev.balsa.common.net.ChannelSecurity;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.protobuf.services.HealthStatusManager;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OptionalTlsTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @ParameterizedTest
    @ValueSource(ints = {1, 5, 300, 16_384})
    void servesTlsAndPlaintextHoweverTheBytesAreSplit(int segmentBytes, @TempDir Path directory) throws Exception {
        PeerTls tls = TestPeerTls.issue(directory, "127.0.0.1", PeerTlsMode.PREFER);
        try (var loops = EventLoops.withThreads(1);
                ExecutorService threads = Executors.newCachedThreadPool();
                var relay = new ServerSocket(0, 1, LOOPBACK)) {
            Server server = PeerListeners.builder(
                            new InetSocketAddress(LOOPBACK, 0),
                            tls,
                            WrongPortLog.silent(),
                            TransportSettings.DEFAULT,
                            loops,
                            threads,
                            TcpPeerTransport::reject)
                    .addService(new HealthStatusManager().getHealthService())
                    .build()
                    .start();
            try {
                for (ChannelSecurity security : List.of(tls.channels(), ChannelSecurity.PLAINTEXT, tls.channels())) {
                    ManagedChannel channel =
                            new NettyCallChannels(loops, security).open("127.0.0.1:" + relay.getLocalPort());
                    var response = HealthGrpc.newFutureStub(channel).check(HealthCheckRequest.getDefaultInstance());
                    try (Socket client = relay.accept();
                            var listener = new Socket(LOOPBACK, server.getPort())) {
                        var _ = threads.submit(() -> copy(client, listener, segmentBytes));
                        var _ = threads.submit(() -> copy(listener, client, segmentBytes));
                        assertEquals(ServingStatus.SERVING, response.get().getStatus());
                    } finally {
                        channel.shutdownNow();
                    }
                }
            } finally {
                server.shutdownNow();
            }
        }
    }

    /** Returns the number of segments. */
    private static int copy(Socket from, Socket to, int segmentBytes) throws IOException {
        to.setTcpNoDelay(true);
        byte[] segment = new byte[segmentBytes];
        int segments = 0;
        for (int count; (count = from.getInputStream().read(segment)) > 0; segments++) {
            to.getOutputStream().write(segment, 0, count);
        }
        return segments;
    }
}
