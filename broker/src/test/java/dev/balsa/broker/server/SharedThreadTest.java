package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.peer.transport.EventLoops;
import dev.balsa.broker.peer.transport.RaftChannels;
import dev.balsa.broker.peer.transport.TransportSettings;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.log.DataDirectory;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.raft.runtime.CatchUpThrottle;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.HostDependencies;
import dev.balsa.raft.runtime.HostSettings;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.raft.runtime.PeerTransport;
import dev.balsa.testing.Copy;
import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The Raft event loop can share Netty's thread without either starving the other. */
@Timeout(120)
class SharedThreadTest {
    private static final long EVENT_NANOS = 100_000;
    private static final long NETWORK_PASS_NANOS = 40_000_000;
    private static final int PASSES = 100;

    @ParameterizedTest
    @CsvSource({"1, 1, balsa-net-", "1, 2, balsa-loop-", "2, 1, balsa-loop-"})
    void sharesThreadOnlyWithOneLoopAndOneNetworkThread(int networkThreads, int loops, String expected)
            throws Exception {
        try (EventLoops network = EventLoops.withThreads(networkThreads);
                RaftChannels channels = channels(network, loops);
                MultiRaftHost host = host(channels, System::nanoTime)) {
            CompletableFuture<String> name = new CompletableFuture<>();
            host.onMessages(
                    List.of(), () -> name.complete(Thread.currentThread().getName()));
            assertTrue(name.get().startsWith(expected), name.get());
        }
    }

    /** With Netty's default scheduling, each of these connections would wait for a second. */
    @Test
    void busyEventLoopDoesNotStarveSockets() throws Exception {
        try (EventLoops network = EventLoops.withThreads(1);
                RaftChannels channels = channels(network, 1);
                MultiRaftHost host = host(channels, System::nanoTime)) {
            SocketAddress address = listenAndHangUp(network);
            keepBusy(host, () -> {});
            for (int i = 0; i < 180; i++) {
                try (Socket socket = new Socket()) {
                    socket.connect(address);
                    assertEquals(-1, socket.getInputStream().read());
                }
            }
            // Check that the event loop is still running, or the test would pass vacuously.
            CompletableFuture<Void> alive = new CompletableFuture<>();
            host.onMessages(List.of(), () -> alive.complete(null));
            alive.get();
        }
    }

    @Test
    void aBusyLoopGetsAsMuchTimeAsABusyNetwork() throws Exception {
        AtomicLong nowNanos = new AtomicLong();
        try (EventLoops network = EventLoops.withThreads(1);
                RaftChannels channels = channels(network, 1);
                MultiRaftHost host = host(channels, nowNanos::get)) {
            CompletableFuture<Long> endNanos = new CompletableFuture<>();
            network.group().execute(() -> {
                keepBusy(host, () -> nowNanos.addAndGet(EVENT_NANOS));
                pass(network, PASSES, nowNanos, endNanos);
            });
            assertEquals(0.5, (double) PASSES * NETWORK_PASS_NANOS / endNanos.get(), 0.1);
        }
    }

    /** Simulates the time spent reading sockets in each Netty iteration. */
    private static void pass(EventLoops network, int left, AtomicLong nowNanos, CompletableFuture<Long> endNanos) {
        nowNanos.addAndGet(NETWORK_PASS_NANOS);
        if (left == 1) {
            endNanos.complete(nowNanos.get());
        } else {
            var _ = network.group().schedule(() -> pass(network, left - 1, nowNanos, endNanos), 0, TimeUnit.SECONDS);
        }
    }

    private static void keepBusy(MultiRaftHost host, Runnable event) {
        host.onMessages(List.of(), () -> {
            event.run();
            keepBusy(host, event);
        });
    }

    private static SocketAddress listenAndHangUp(EventLoops network) throws InterruptedException {
        return new ServerBootstrap()
                .group(network.group())
                .channel(network.serverType())
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        var _ = channel.close();
                    }
                })
                .bind(InetAddress.getLoopbackAddress(), 0)
                .sync()
                .channel()
                .localAddress();
    }

    private static RaftChannels channels(EventLoops network, int loops) {
        return new NettyNetwork(network, BrokerSecurity.none()).raftChannels(TransportSettings.DEFAULT, loops);
    }

    /** A host without groups on an in-memory disk. */
    private static MultiRaftHost host(RaftChannels channels, MonotonicClock clock) throws IOException {
        CrashFs disk = new CrashFs(1);
        Path directory = Path.of("/data");
        DataDirectory.format(disk, directory, new DataDirectory.Identity("c", 1, new UUID(1, 2), List.of()));
        LogDirectories store = LogDirectories.stepped(
                disk,
                List.of(directory),
                Copy.of(LogStoreSettings.DEFAULT)
                        .with(LogStoreSettings::journalFileBytes, 64 << 10)
                        .with(LogStoreSettings::journalFiles, 3)
                        .with(LogStoreSettings::queueBytes, 1)
                        .with(LogStoreSettings::memoryBytes, 1)
                        .with(LogStoreSettings::reserveBytes, 0)
                        .build(),
                clock::nanos);
        HostDependencies dependencies = new HostDependencies(
                store, new NoPeers(), clock, _ -> new Random(1), Runnable::run, Assertions::fail, CatchUpThrottle.NONE);
        return new SystemPlatform().host(HostSettings.DEFAULT.withLoops(channels.loops()), dependencies, channels);
    }

    private static final class NoPeers implements PeerTransport {
        @Override
        public void send(int brokerId, List<GroupMessage> messages) {}

        @Override
        public void close() {}
    }
}
