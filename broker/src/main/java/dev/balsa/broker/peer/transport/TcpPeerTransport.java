package dev.balsa.broker.peer.transport;

import dev.balsa.broker.peer.LinkMonitor;
import dev.balsa.broker.peer.PeerRoutes;
import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.common.net.Endpoint;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.PeerListener;
import dev.balsa.raft.runtime.PeerTransport;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Carries Raft messages and leadership announcements between brokers as length-prefixed frames. Maintains a control
 * connection to every peer and a data connection for each event loop, reconnecting indefinitely.
 *
 * <p>Create the transport, then the Raft host; pass the host to {@link #start}, and the Raft connections of the peer
 * listener to the acceptor that it returns.
 */
public final class TcpPeerTransport implements PeerTransport, LinkMonitor.Peers {

    private final PeerAddresses addresses;
    private final TransportDependencies dependencies;
    private final Map<Integer, PeerLink> links = new ConcurrentHashMap<>();
    private final Set<Integer> unknownPeers = ConcurrentHashMap.newKeySet();
    private volatile @Nullable ConnectionAcceptor acceptor;
    private volatile boolean isClosed;

    /**
     * @param isPaused while it is true, nothing is read, as in a frozen process; call {@link #resume} afterwards
     * @param scheduler shut down with this transport
     * @param random for jitter; used by several threads
     */
    public TcpPeerTransport(
            PeerIdentity self,
            PeerAddresses addresses,
            PeerAdmission admission,
            LeadershipTable leaderships,
            RaftChannels channels,
            PeerRoutes routes,
            BooleanSupplier isPaused,
            ScheduledExecutorService scheduler,
            TransportSettings settings,
            MonotonicClock clock,
            RandomGenerator random) {
        this.addresses = addresses;
        TransportCounters counters = new TransportCounters();
        this.dependencies = new TransportDependencies(
                self,
                admission,
                settings,
                clock,
                random,
                leaderships,
                channels,
                routes,
                isPaused,
                counters,
                new QueuedLargeEntries(),
                new Semaphore(EntryAssembler.MAX_LARGE_ENTRIES),
                Stream.generate(() -> new SharedPayloads(counters))
                        .limit(channels.loops() + 1L)
                        .toList(),
                scheduler);
        leaderships.addListener(this::onLeaderChange);
    }

    /**
     * Starts connecting to peers. Call it once; earlier messages are dropped.
     *
     * @param peerListener receives messages and connection failures
     * @return takes over an inbound connection, on its thread
     */
    public Consumer<PeerSocket> start(PeerListener peerListener) {
        var accepting = new ConnectionAcceptor(dependencies, peerListener, this::retryNow, this::isConnectedTo);
        acceptor = accepting;
        onAddressesChanged();
        long intervalNanos = dependencies.settings().checkInterval().toNanos();
        Runnable maintenance = () -> {
            links.values().forEach(PeerLink::maintain);
            accepting.maintain();
        };
        var _ = dependencies
                .scheduler()
                .scheduleWithFixedDelay(maintenance, intervalNanos, intervalNanos, TimeUnit.NANOSECONDS);
        return accepting::accept;
    }

    /** Turns away an inbound connection on a node that runs no broker yet. */
    public static void reject(PeerSocket socket) {
        FrameCodec.reject(socket, Status.UNIMPLEMENTED);
    }

    /** Continues reading after a pause. Thread-safe. */
    public void resume() {
        links.values().forEach(PeerLink::resume);
        ConnectionAcceptor accepting = acceptor;
        if (accepting != null) {
            accepting.resume();
        }
    }

    /** Reloads {@link PeerAddresses#current}. Thread-safe. */
    public synchronized void onAddressesChanged() {
        ConnectionAcceptor accepting = acceptor;
        if (isClosed || accepting == null) {
            return;
        }
        Map<Integer, Endpoint> current = addresses.current();
        for (int brokerId : Set.copyOf(links.keySet())) {
            if (!current.containsKey(brokerId)) {
                PeerLink removed = links.remove(brokerId);
                if (removed != null) {
                    removed.close();
                }
            }
        }
        current.forEach((brokerId, address) -> {
            if (brokerId != dependencies.self().brokerId()) {
                PeerLink link = links.computeIfAbsent(brokerId, id -> new PeerLink(id, dependencies, accepting));
                if (unknownPeers.remove(brokerId)) {
                    link.markDropped();
                }
                link.useAddress(address);
            }
        });
    }

    @Override
    public void send(int brokerId, List<GroupMessage> messages) {
        PeerLink link = links.get(brokerId);
        if (link == null) {
            // The peer becomes reachable once the metadata contains its address.
            dependencies.counters().droppedNotConnected.add(messages.size());
            unknownPeers.add(brokerId);
            return;
        }
        link.send(messages);
    }

    /** Connects immediately to a newly admitted peer, or disconnects one that is no longer admitted. Thread-safe. */
    public void onAdmissionChanged(int brokerId, boolean admitted) {
        if (admitted) {
            retryNow(brokerId);
            return;
        }
        PeerLink link = links.get(brokerId);
        if (link != null) {
            link.reconnect();
        }
        ConnectionAcceptor accepting = acceptor;
        if (accepting != null) {
            accepting.disconnect(brokerId);
        }
    }

    /** Whether all outbound connections to the broker are established. */
    public boolean isConnected(int brokerId) {
        PeerLink link = links.get(brokerId);
        return link != null && link.isUp();
    }

    /** The largest batch that a broker's memory allowed when it was last connected, or 0 if that is unknown. */
    public int maxBatchBytes(int brokerId) {
        PeerLink link = links.get(brokerId);
        return link == null ? 0 : link.maxBatchBytes();
    }

    public TransportCounters counters() {
        return dependencies.counters();
    }

    /** Closes all inbound and outbound connections. The caller owns the peer listener and the network threads. */
    @Override
    public synchronized void close() {
        isClosed = true;
        dependencies.scheduler().shutdown();
        links.values().forEach(PeerLink::close);
        ConnectionAcceptor accepting = acceptor;
        if (accepting != null) {
            accepting.close();
        }
    }

    @Override
    public List<LinkMonitor.PeerState> states() {
        ConnectionAcceptor accepting = acceptor;
        List<LinkMonitor.PeerState> states = new ArrayList<>();
        addresses.current().forEach((id, address) -> {
            if (accepting != null && links.containsKey(id)) {
                states.add(new LinkMonitor.PeerState(
                        id,
                        address.toString(),
                        isConnected(id),
                        accepting.readsFrom(id).get()));
            }
        });
        return states;
    }

    @Override
    public void connectNow(int brokerId) {
        retryNow(brokerId);
        ConnectionAcceptor accepting = acceptor;
        if (accepting != null) {
            accepting.checkRoutes();
        }
    }

    private boolean isConnectedTo(String endpoint) {
        return addresses.current().entrySet().stream()
                .anyMatch(peer -> peer.getValue().toString().equals(endpoint) && isConnected(peer.getKey()));
    }

    private void retryNow(int brokerId) {
        PeerLink link = links.get(brokerId);
        if (link != null) {
            link.retryNow();
        }
    }

    private void onLeaderChange(RaftGroupId group) {
        Leadership leadership = dependencies.leaderships().leadership(group);
        if (leadership != null && leadership.brokerId() == dependencies.self().brokerId()) {
            List<RaftGroupId> announcements = List.of(group);
            links.values().forEach(link -> link.announce(announcements));
        }
    }
}
