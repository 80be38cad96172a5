package dev.balsa.broker.peer.transport;

import dev.balsa.broker.peer.PeerRoutes;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.broker.security.PeerTls;
import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.Endpoint;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.PeerListener;
import dev.balsa.testing.Copy;
import io.grpc.Server;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A broker reduced to its peer transport, on real loopback sockets. */
final class TestBroker implements PeerListener, AutoCloseable {
    static final int MAX_BATCH_BYTES = 8 << 20;
    static final String CLUSTER = "cluster-of-the-test";

    /** Timeouts that never expire: a slow machine loses no connection, and no failure is noticed through them. */
    static final TransportSettings LONG_TIMEOUTS = Copy.of(TransportSettings.DEFAULT)
            .with(TransportSettings::connectTimeout, Duration.ofHours(1))
            .with(TransportSettings::handshakeTimeout, Duration.ofHours(1))
            .with(TransportSettings::idlePingInterval, Duration.ofHours(1))
            .with(TransportSettings::keepAliveInterval, Duration.ofHours(1))
            .with(TransportSettings::silenceTimeout, Duration.ofHours(1))
            .with(TransportSettings::unacknowledgedTimeout, Duration.ofHours(1))
            .build();

    final int id;
    final PeerIdentity identity;
    final Map<Integer, Endpoint> addresses = new ConcurrentHashMap<>();
    final LeadershipTable leaderships;
    final TcpPeerTransport transport;
    final Queue<GroupMessage> received = new ConcurrentLinkedQueue<>();
    final Queue<Runnable> unconsumed = new ConcurrentLinkedQueue<>();
    final AtomicInteger unreachable = new AtomicInteger();
    final AtomicInteger refused = new AtomicInteger();
    volatile boolean consumesImmediately = true;

    volatile boolean isPaused;
    final PeerRoutes routes = new PeerRoutes();
    final NettyRaftChannels channels;

    /** The thread on which the last message of each group has arrived. */
    final Map<RaftGroupId, Thread> receivingThreads = new ConcurrentHashMap<>();

    private final EventLoops loops = EventLoops.withThreads(1);
    private final Server server;
    private final int port;

    TestBroker(int id, int port) {
        this(id, port, CLUSTER, LONG_TIMEOUTS);
    }

    /** @param port 0 for any */
    TestBroker(int id, int port, String cluster, TransportSettings settings) {
        this(id, port, cluster, settings, 1, null);
    }

    TestBroker(int id, int port, String cluster, TransportSettings settings, int raftLoops, @Nullable PeerTls tls) {
        this.channels = new NettyRaftChannels(
                settings, raftLoops, loops, tls == null ? ChannelSecurity.PLAINTEXT : tls.channels());
        this.id = id;
        this.identity = new PeerIdentity(cluster, id, new UUID(id, 100L + id));
        this.leaderships = new LeadershipTable(id, 1_000_000);
        this.transport = new TcpPeerTransport(
                identity,
                () -> Map.copyOf(addresses),
                ((PeerAdmission) _ -> true).withMaxBatchBytes(MAX_BATCH_BYTES),
                leaderships,
                channels,
                routes,
                () -> isPaused,
                Executors.newSingleThreadScheduledExecutor(
                        Thread.ofPlatform().daemon().factory()),
                settings,
                System::nanoTime,
                new Random(id));
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        try {
            server = PeerListeners.builder(
                            address, tls, WrongPortLog.silent(), settings, loops, Runnable::run, transport.start(this))
                    .build()
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        this.port = server.getPort();
    }

    int port() {
        return port;
    }

    Endpoint address() {
        return new Endpoint("127.0.0.1", port());
    }

    void addPeer(int brokerId, Endpoint address) {
        addresses.put(brokerId, address);
        transport.onAddressesChanged();
    }

    void addPeer(TestBroker other) {
        addPeer(other.id, other.address());
    }

    static void connect(TestBroker one, TestBroker other) {
        one.addPeer(other);
        other.addPeer(one);
    }

    boolean isConnectedTo(TestBroker other) {
        return transport.isConnected(other.id);
    }

    ReplicaId replica() {
        return identity.replica();
    }

    void send(TestBroker to, RaftMessage... messages) {
        send(to, new RaftGroupId(1), messages);
    }

    /** Sends a group's messages from the thread of its event loop, and returns that thread. */
    Thread sendFromLoop(TestBroker to, RaftGroupId group, RaftMessage... messages) {
        Supplier<Thread> sending = () -> {
            send(to, group, messages);
            return Thread.currentThread();
        };
        return CompletableFuture.supplyAsync(sending, channels.loopExecutors().get(group.shard(channels.loops())))
                .join();
    }

    TransportCounters.Snapshot counters() {
        return transport.counters().snapshot();
    }

    /** Sends all further traffic for the target through the other broker, as the link monitor would. */
    void route(TestBroker target, TestBroker nextHop) {
        routes.set(target.address().toString(), nextHop.address().toString(), false);
        transport.connectNow(target.id);
    }

    private void send(TestBroker to, RaftGroupId group, RaftMessage... messages) {
        transport.send(
                to.id,
                List.of(messages).stream()
                        .map(message -> new GroupMessage(group, replica(), to.replica(), message))
                        .toList());
    }

    @Override
    public void onMessages(List<GroupMessage> messages) {
        messages.forEach(message -> receivingThreads.put(message.group(), Thread.currentThread()));
        received.addAll(messages);
    }

    @Override
    public void onMessages(List<GroupMessage> messages, Runnable onConsumed) {
        onMessages(messages);
        if (consumesImmediately) {
            onConsumed.run();
        } else {
            unconsumed.add(onConsumed);
        }
    }

    void consumeAll() {
        consumesImmediately = true;
        for (Runnable onConsumed = unconsumed.poll(); onConsumed != null; onConsumed = unconsumed.poll()) {
            onConsumed.run();
        }
    }

    @Override
    public void onUnreachable(int brokerId) {
        unreachable.incrementAndGet();
    }

    @Override
    public void onConnectionRefused(int brokerId) {
        refused.incrementAndGet();
    }

    /** Closes the sockets without a graceful shutdown, like SIGKILL. */
    void kill() {
        // The quiet period gives the event loops time to close their sockets.
        loops.group().shutdownGracefully(200, 1_000, TimeUnit.MILLISECONDS).awaitUninterruptibly();
        channels.close();
        try {
            close();
        } catch (RejectedExecutionException e) {
            // Connections that are still open attempt a graceful close on the stopped event loop.
            server.shutdownNow();
        }
    }

    @Override
    public void close() {
        transport.close();
        server.shutdownNow();
        channels.close();
        loops.close();
    }
}
