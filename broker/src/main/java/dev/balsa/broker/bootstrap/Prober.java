package dev.balsa.broker.bootstrap;

import dev.balsa.broker.peer.transport.DiscoveryService;
import dev.balsa.broker.peer.transport.PeerTlsErrors;
import dev.balsa.proto.internal.v1.NodeState;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes each peer periodically, with at most one request in flight per peer, and logs the peers it cannot use. Time
 * is counted in ticks, so that a pause of this process never looks like a timeout of its peers.
 */
public final class Prober implements AutoCloseable {
    /** The period at which the owner calls {@link #tick}. */
    public static final int TICK_MS = 50;

    private static final Logger LOG = LoggerFactory.getLogger(Prober.class);
    private static final int INTERVAL_MS = 250;
    /** Applies while a request would repeat the last one. Half the time after which a peer counts as silent. */
    private static final int UNCHANGED_INTERVAL_MS = 750;

    /** Only a node's own requests sample the peer's clock and verify its address. */
    private static final int CLOCK_INTERVAL_MS = 2_000;

    private static final int TIMEOUT_MS = 5_000;
    private static final int CONNECTED_TIMEOUT_MS = 30_000;
    private static final int FIRST_LOG_MS = 2_000;
    private static final int LOG_INTERVAL_MS = 30_000;

    private static final class Peer {
        @Nullable
        ManagedChannel channel;
        /** Identifies the probe in flight. */
        @Nullable
        Object call;

        /** The last short request that the peer has responded to on this channel. */
        @Nullable
        NodeState confirmed;

        /** The state of the channel at that response. */
        ConnectivityState confirmedIn = ConnectivityState.IDLE;

        String endpoint = "";
        /** The cause of the latest failure; empty after a response. */
        String problem = "";

        boolean hasAbandonedProbe;
        int failures;
        long sentMs;
        long probedByPeerMs;
        long dueMs;
        long logDueMs;

        void disconnect() {
            call = null;
            confirmed = null;
            if (channel != null) {
                channel.shutdownNow();
                channel = null;
            }
        }
    }

    private final Function<String, ManagedChannel> channels;
    private final Executor thread;
    private final Map<Integer, Peer> peers = new TreeMap<>();
    private final Map<Integer, String> reached = new ConcurrentHashMap<>();
    private final Map<Integer, Integer> reconnects = new ConcurrentHashMap<>();
    private final Set<Integer> misdirected = ConcurrentHashMap.newKeySet();
    private long nowMs;
    private long refreshedMs = -1;
    private boolean brokerRunning;

    /** @param thread the node's thread; it must handle {@link UncheckedIOException} */
    public Prober(Function<String, ManagedChannel> channels, Executor thread) {
        this.channels = channels;
        this.thread = thread;
    }

    /** Returns the host:port of each peer whose last probe succeeded. Any thread. */
    public Map<Integer, String> reached() {
        return Map.copyOf(reached);
    }

    /** Returns how often a node has become reachable. Any thread. */
    public int reconnects(int nodeId) {
        return reconnects.getOrDefault(nodeId, 0);
    }

    /** Returns whether another node, another cluster or a copy last responded at this node's address. Any thread. */
    public boolean isMisdirected(int nodeId) {
        return misdirected.contains(nodeId);
    }

    /** How many ticks the owner may run together. While the broker runs, no timer is finer than the probe interval. */
    public int ticksPerWakeUp() {
        return brokerRunning ? (int) (INTERVAL_MS - nowMs % INTERVAL_MS) / TICK_MS : 1;
    }

    /** Advances time and expires probes. */
    public void tick(Discovery discovery) {
        nowMs += TICK_MS;
        peers.forEach((id, peer) -> {
            if (peer.call != null && nowMs - peer.sentMs >= TIMEOUT_MS && !isBusy(peer)) {
                failed(id, peer, "no response within " + (nowMs - peer.sentMs) + " ms");
                discovery.onFailure(id, Discovery.ProbeFailure.TIMEOUT);
            }
        });
    }

    /** Sends the probes that are due. */
    public void poll(Discovery discovery) {
        boolean isRefreshDue = nowMs % INTERVAL_MS == 0 && nowMs != refreshedMs;
        if (!isRefreshDue && !peers.isEmpty() && peers.values().stream().noneMatch(this::isDue)) {
            return;
        }
        refreshedMs = nowMs;
        NavigableMap<Integer, List<String>> targets = discovery.targets();
        for (int id : List.copyOf(peers.keySet())) {
            if (!targets.containsKey(id)) {
                Objects.requireNonNull(peers.remove(id)).disconnect();
            }
        }
        targets.forEach((id, endpoints) -> {
            Peer peer = peer(id);
            if (isDue(peer)) {
                send(discovery, id, peer, endpoints);
            }
        });
    }

    /** Discards the responses to all probes in flight and makes every peer due. */
    public void restart() {
        for (Peer peer : peers.values()) {
            if (peer.call != null) {
                peer.disconnect();
            }
            peer.dueMs = nowMs;
        }
    }

    /** While a broker runs, its transport logs unreachable peers, and a slow peer gets no extra time. */
    void setBrokerRunning(boolean brokerRunning) {
        this.brokerRunning = brokerRunning;
    }

    long nowMs() {
        return nowMs;
    }

    /** Records a peer's accepted request. It compares the same lineages as a request in the other direction. */
    void onProbedBy(int nodeId) {
        peer(nodeId).probedByPeerMs = nowMs;
    }

    /**
     * Replaces an overdue probe of a peer that has just started. The peer may have lost power with that probe in
     * flight, and then nothing ends it before its timeout. Happens once per peer, so that a slow one can still respond.
     */
    void onPeerStarting(int nodeId) {
        Peer peer = peer(nodeId);
        if (!brokerRunning && peer.call != null && nowMs >= peer.sentMs + INTERVAL_MS && !peer.hasAbandonedProbe) {
            peer.hasAbandonedProbe = true;
            peer.disconnect();
        }
    }

    /** Returns why the probes of a node fail, or an empty string. */
    String problem(int nodeId) {
        Peer peer = peers.get(nodeId);
        return peer == null ? "" : peer.problem;
    }

    void probeNow(int nodeId) {
        peer(nodeId).dueMs = nowMs;
        peer(nodeId).confirmed = null;
    }

    private Peer peer(int nodeId) {
        return peers.computeIfAbsent(nodeId, _ -> new Peer());
    }

    /** A peer that completed the HTTP/2 handshake is alive, and may be a witness that is recovering its journal. */
    private boolean isBusy(Peer peer) {
        return !brokerRunning
                && nowMs - peer.sentMs < CONNECTED_TIMEOUT_MS
                && peer.channel != null
                && peer.channel.getState(false) == ConnectivityState.READY;
    }

    private boolean isDue(Peer peer) {
        return peer.call == null && nowMs >= peer.dueMs;
    }

    private void send(Discovery discovery, int id, Peer peer, List<String> endpoints) {
        if (peer.channel == null) {
            peer.endpoint = endpoints.get(Math.floorMod(peer.failures, endpoints.size()));
            peer.channel = channels.apply(peer.endpoint);
        }
        if (brokerRunning && peer.confirmed != null && peer.channel.getState(false) != peer.confirmedIn) {
            // The peer may have restarted with an empty directory, and then waits only briefly for survivors to call.
            peer.confirmed = null;
        }
        if (brokerRunning && peer.confirmed != null && nowMs - peer.sentMs < discovery.minIntervalMs(id)) {
            peer.dueMs = nowMs + INTERVAL_MS;
            return;
        }
        NodeState request = discovery.request(id);
        if (brokerRunning && request.equals(peer.confirmed) && !isRepetitionDue(peer, request)) {
            peer.dueMs = nowMs + INTERVAL_MS;
            return;
        }
        Object call = new Object();
        peer.call = call;
        peer.sentMs = nowMs;
        peer.dueMs = nowMs + INTERVAL_MS;
        DiscoveryService.probe(
                peer.channel,
                request,
                (response, status) -> thread.execute(() -> {
                    if (call.equals(peer.call)) {
                        peer.call = null;
                        if (status.isOk()) {
                            responded(discovery, peer, request, response);
                        } else if (status.getCode() == Status.Code.UNIMPLEMENTED) {
                            misdirected.remove(id);
                            // The node may have moved and left its address to another server, so try the next one.
                            failed(id, peer, "this is not its peer.listener");
                            discovery.onFailure(id, Discovery.ProbeFailure.ERROR);
                        } else {
                            Throwable cause = status.getCause();
                            String problem =
                                    String.valueOf(cause == null ? status.getDescription() : cause.getMessage());
                            failed(id, peer, Objects.requireNonNullElse(PeerTlsErrors.describe(status), problem));
                            discovery.onFailure(id, Discovery.ProbeFailure.ERROR);
                        }
                    }
                }));
    }

    /** One exchange serves both nodes, so the higher id leaves it to the lower one. */
    private boolean isRepetitionDue(Peer peer, NodeState request) {
        int intervalMs = UNCHANGED_INTERVAL_MS + (request.getNodeId() > request.getReceiverId() ? INTERVAL_MS : 0);
        return nowMs - Math.max(peer.sentMs, peer.probedByPeerMs) >= intervalMs
                || nowMs - peer.sentMs >= CLOCK_INTERVAL_MS;
    }

    private void responded(Discovery discovery, Peer peer, NodeState request, NodeState response) {
        int id = request.getReceiverId();
        boolean foreign = !request.getClusterId().isEmpty()
                && !response.getClusterId().isEmpty()
                && !request.getClusterId().equals(response.getClusterId());
        Optional<String> problem = foreign || response.getNodeId() != id
                ? Optional.of("node " + response.getNodeId()
                        + (foreign ? " of another cluster (" + response.getClusterId() + ")" : "")
                        + " listens there; correct controller.quorum.voters")
                : discovery.checkSender(response);
        if (problem.isPresent()) {
            misdirected.add(id);
            failed(id, peer, problem.get());
            discovery.onFailure(id, Discovery.ProbeFailure.ERROR);
            return;
        }
        misdirected.remove(id);
        if (reached.put(id, peer.endpoint) == null) {
            reconnects.merge(id, 1, Integer::sum);
        }
        peer.problem = "";
        if (!request.getComplete()) {
            peer.confirmed = request;
            if (brokerRunning && peer.channel != null) {
                peer.confirmedIn = peer.channel.getState(false);
            }
        }
        try {
            discovery.onResponse(request, response);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void failed(int id, Peer peer, String problem) {
        // A new channel tries the next address, resolves the name again and skips gRPC's growing backoff.
        peer.disconnect();
        peer.failures++;
        reached.remove(id);
        report(id, peer, problem);
    }

    private void report(int id, Peer peer, String problem) {
        if (peer.problem.isEmpty()) {
            peer.logDueMs = peer.sentMs + FIRST_LOG_MS;
        }
        peer.problem = problem;
        if (!brokerRunning && nowMs >= peer.logDueMs) {
            peer.logDueMs = nowMs + LOG_INTERVAL_MS;
            LOG.warn("Cannot reach node {} at {}: {}", id, peer.endpoint, problem);
        }
    }

    @Override
    public void close() {
        peers.values().forEach(Peer::disconnect);
    }
}
