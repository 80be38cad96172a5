package dev.balsa.broker.peer.transport;

import dev.balsa.broker.peer.LinkMonitor;
import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.common.net.Endpoint;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.PeerListener;
import dev.balsa.raft.runtime.PeerTransport;
import io.grpc.BindableService;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Carries Raft messages and leadership announcements between brokers over gRPC. Maintains a control and a data
 * connection to every peer, reconnecting indefinitely.
 *
 * <p>Create the transport, then the Raft host; pass the host to {@link #start} and register the returned service on the
 * peer listener.
 */
public final class GrpcPeerTransport implements PeerTransport, LinkMonitor.Peers {

    private final PeerAddresses addresses;
    private final TransportDependencies dependencies;
    private final Map<Integer, PeerLink> links = new ConcurrentHashMap<>();
    private final Set<Integer> unknownPeers = ConcurrentHashMap.newKeySet();
    private volatile @Nullable PeerListener listener;
    private volatile @Nullable ConnectionAcceptor acceptor;
    private volatile boolean isClosed;

    /**
     * @param scheduler shut down with this transport
     * @param random for jitter; used by several threads
     */
    public GrpcPeerTransport(
            PeerIdentity self,
            PeerAddresses addresses,
            PeerAdmission admission,
            LeadershipTable leaderships,
            RaftChannels channels,
            ScheduledExecutorService scheduler,
            TransportSettings settings,
            MonotonicClock clock,
            RandomGenerator random) {
        this.addresses = addresses;
        this.dependencies = new TransportDependencies(
                self,
                admission,
                settings,
                clock,
                random,
                leaderships,
                channels,
                new TransportCounters(),
                new QueuedLargeEntries(),
                scheduler);
        leaderships.addListener(this::onLeaderChange);
    }

    /**
     * Starts connecting to peers. Call it once; earlier messages are dropped.
     *
     * @param peerListener receives messages and connection failures
     * @return the service to register on the peer listener
     */
    public BindableService start(PeerListener peerListener) {
        listener = peerListener;
        ConnectionAcceptor accepting = new ConnectionAcceptor(dependencies, peerListener, this::connectNow);
        acceptor = accepting;
        onAddressesChanged();
        TransportSettings settings = dependencies.settings();
        long intervalNanos = Math.min(
                settings.handshakeTimeout().toNanos() / 4,
                settings.idlePingInterval().toNanos() / 2);
        var _ = dependencies
                .scheduler()
                .scheduleWithFixedDelay(
                        () -> links.values().forEach(PeerLink::maintain),
                        intervalNanos,
                        intervalNanos,
                        TimeUnit.NANOSECONDS);
        return accepting;
    }

    /** Reloads {@link PeerAddresses#current}. Thread-safe. */
    public synchronized void onAddressesChanged() {
        PeerListener peerListener = listener;
        if (isClosed || peerListener == null) {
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
                PeerLink link = links.computeIfAbsent(brokerId, id -> new PeerLink(id, dependencies, peerListener));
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
            connectNow(brokerId);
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

    /** Whether both outbound connections to the broker are established. */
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
                        accepting.framesFrom(id).get()));
            }
        });
        return states;
    }

    @Override
    public void connectNow(int brokerId) {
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
