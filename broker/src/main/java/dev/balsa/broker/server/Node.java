package dev.balsa.broker.server;

import dev.balsa.broker.api.memory.HttpBudget;
import dev.balsa.broker.bootstrap.ClusterFormation;
import dev.balsa.broker.bootstrap.Discovery;
import dev.balsa.broker.bootstrap.Eviction;
import dev.balsa.broker.bootstrap.Prober;
import dev.balsa.broker.bootstrap.RollbackDetector;
import dev.balsa.broker.cluster.recovery.DirectoryFence;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.peer.PeerRoutes;
import dev.balsa.broker.peer.Traffic;
import dev.balsa.broker.peer.transport.DiscoveryService;
import dev.balsa.broker.peer.transport.TcpPeerTransport;
import dev.balsa.broker.peer.transport.TransportSettings;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.common.net.Endpoint;
import dev.balsa.log.DataDirectory;
import dev.balsa.log.Provisioning;
import dev.balsa.proto.internal.v1.NodeState;
import dev.balsa.raft.ReplicaId;
import io.grpc.BindableService;
import io.grpc.Server;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One server process. It formats empty data directories once their cluster is known, checks with its peers that
 * formatted ones are current, and then runs a {@link Broker}. If the directories may not keep their identity, it moves
 * their contents to quarantine and starts over with a new incarnation.
 *
 * <p>Thread-safe. State changes happen on the node's own thread, under its monitor.
 */
public final class Node implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Node.class);
    private static final int TICKS_PER_SECOND = 1_000 / Prober.TICK_MS;

    private final BrokerSettings settings;
    private final BrokerDependencies dependencies;
    private final Consumer<String> end;
    private final ResourceStack opened = new ResourceStack();
    private final Provisioning directories;
    private final BrokerSecurity security;
    private final BrokerNetwork network;
    private final ScheduledExecutorService thread;
    private final PeerRoutes routes = new PeerRoutes();
    private final Prober prober;
    private final DiscoveryService service;

    private @Nullable ClusterFormation formation;
    /** Serves discovery on the peer port while there is no broker. */
    private @Nullable Server discoveryListener;

    private Map<Integer, String> reached = Map.of();
    private long ticks;
    private final HttpBudget httpBudget;
    private final long createdNanos;
    private volatile boolean closed;
    private final AtomicReference<@Nullable String> endReason = new AtomicReference<>();
    private volatile @Nullable Membership membership;
    private volatile @Nullable Exception failure;
    private volatile boolean decommissioned;
    private volatile Optional<String> waitingFor = Optional.empty();
    private volatile List<String> divergences = List.of();

    private Node(BrokerSettings settings, BrokerDependencies dependencies, Consumer<String> end) throws IOException {
        this.settings = settings;
        this.dependencies = dependencies;
        // A failing disk stops both the broker and the node's own thread.
        this.end = reason -> {
            if (endReason.compareAndSet(null, reason)) {
                end.accept(reason);
            }
        };
        httpBudget = new HttpBudget(dependencies.clock());
        createdNanos = dependencies.clock().nanos();
        directories = new Provisioning(dependencies.files(), settings.dataDirectories(), dependencies.ids());
        BrokerPlatform platform = dependencies.platform();
        BrokerSecurity.Dependencies threads =
                new BrokerSecurity.Dependencies(dependencies.clock()::nanos, dependencies.wallClock(), platform::timer);
        var wrongPorts = new WrongPortLog(settings.listenerAddresses(), dependencies.clock()::nanos);
        security = opened.add(
                "security threads",
                BrokerSecurity.start(settings.security(), new NodeUsers(this), wrongPorts, threads));
        network = opened.add("network threads", platform.network(security));
        thread = dependencies.platform().timer("balsa-node");
        opened.onClose("node thread", thread::shutdown);
        prober = opened.add("probes", new Prober(routes.follow(Traffic.CALLS, network.calls())::open, this::submit));
        service = new DiscoveryService(this::submit, this::respond);
    }

    /**
     * Recovers formatted directories and binds the peer listener. Does not wait for other nodes.
     *
     * @param end called once, on a thread of its own if the node cannot continue; it must then close the node
     * @throws IOException if a directory, a TLS file or the peer listener cannot be used
     * @throws ConfigException if the configuration does not fit the directories
     */
    public static Node start(BrokerSettings settings, BrokerDependencies dependencies, Consumer<String> end)
            throws IOException, ConfigException {
        Node node = new Node(settings, dependencies, end);
        try {
            node.open();
        } catch (IOException | ConfigException | RuntimeException e) {
            node.close();
            throw e;
        }
        return node;
    }

    /** Returns the broker, or null while the node waits for its peers. A quarantine replaces it. */
    public @Nullable Broker broker() {
        Membership current = membership;
        return current == null ? null : current.broker();
    }

    /** Returns whether the broker is registered and has caught up with the metadata. */
    public boolean isReady() {
        Broker broker = broker();
        return broker != null && broker.isReady();
    }

    /**
     * Describes each quarantined directory that may hold acknowledged records which the cluster has lost, and each
     * peer that may continue another branch of the cluster.
     */
    public List<String> divergences() {
        Membership current = membership;
        return current == null
                ? divergences
                : Stream.concat(divergences.stream(), current.detector().doubts().stream())
                        .toList();
    }

    /** Unlike {@link #divergences}, this ignores peers: a copy elsewhere says nothing about this node's own data. */
    boolean hasDivergedQuarantine() {
        return !divergences.isEmpty();
    }

    /** Returns whether the node has ended because its data directory was decommissioned. */
    boolean isDecommissioned() {
        return decommissioned;
    }

    /** Returns why there is no broker yet; empty if there is one. */
    public Optional<String> waitingFor() {
        return waitingFor;
    }

    /** Returns why the node cannot continue, or null. */
    @Nullable
    String endReason() {
        return endReason.get();
    }

    /** True from the start of the shutdown. */
    boolean isClosed() {
        return closed;
    }

    /** Returns the error that stopped the node's thread, if any. */
    @Nullable
    Exception failure() {
        return failure;
    }

    /** Implements {@link DirectoryFence}. Peers learn of the fence, and a fenced node rejoins as a new replica. */
    CompletableFuture<List<ReplicaId>> fence(Collection<ReplicaId> replicas) {
        CompletableFuture<List<ReplicaId>> fenced = new CompletableFuture<>();
        submit(() -> {
            try {
                fenced.complete(Objects.requireNonNull(membership).fence(replicas));
            } catch (IOException e) {
                fenced.completeExceptionally(e);
            }
        });
        return fenced;
    }

    BrokerSecurity security() {
        return security;
    }

    BrokerNetwork network() {
        return network;
    }

    Prober prober() {
        return prober;
    }

    PeerRoutes routes() {
        return routes;
    }

    HttpBudget httpBudget() {
        return httpBudget;
    }

    /** Frees the peer port for the broker, which must serve the returned service there. */
    BindableService handOverPeerListener() {
        stopListening();
        return service;
    }

    private synchronized void open() throws IOException, ConfigException {
        // First, so that starting peers wait for this node during its recovery.
        listen();
        Optional<Endpoint> http = settings.httpListener();
        if (http.isPresent()) {
            opened.onClose("HTTP listener", NodeMonitoring.listen(http.get(), this, settings.config())::stop);
        }
        if (directories.recover()) {
            DecommissionMarker.checkAbsent(dependencies.files(), settings.dataDirectories());
            join(false);
        } else {
            int nodeId = settings.requireBootstrapOptions();
            ReplicaId self = new ReplicaId(nodeId, directories.reserveIncarnation(nodeId));
            formation = new ClusterFormation(
                    settings.nodeState(self, List.of()).build(),
                    settings.config().get(BrokerKeys.CLUSTER_ID),
                    prober,
                    dependencies.ids());
        }
        LOG.info(
                "Starting with {} and peer.listener={}",
                settings.listeners().stream().map(ListenerConfig::origin).collect(Collectors.joining(", ")),
                settings.peerListener());
        scheduleTicks(1, 0);
    }

    private void scheduleTicks(int count, long delayMs) {
        try {
            var _ = thread.schedule(() -> runTicks(count), delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("Ended the ticks because the node has stopped", e);
        }
    }

    private synchronized void runTicks(int count) {
        run(() -> {
            for (int i = 0; i < count; i++) {
                tick();
            }
        });
        if (!closed) {
            int next = prober.ticksPerWakeUp();
            scheduleTicks(next, (long) next * Prober.TICK_MS);
        }
    }

    private void submit(Runnable event) {
        try {
            thread.execute(() -> run(event));
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped a probe because the node has stopped", e);
        }
    }

    private synchronized void run(Runnable event) {
        if (closed || failure != null || decommissioned || (formation == null && membership == null)) {
            return;
        }
        try {
            event.run();
            advance();
            if (formation != null || membership != null) {
                prober.poll(discovery());
            }
        } catch (UncheckedIOException e) {
            fail(Objects.requireNonNull(e.getCause()));
        } catch (IOException | ConfigException e) {
            fail(e);
        } catch (RuntimeException e) {
            fail(e);
            throw e;
        }
    }

    private void fail(Exception cause) {
        failure = cause;
        new FatalErrors(end, dependencies.platform()).accept(cause.toString());
    }

    private Discovery discovery() {
        return formation != null
                ? formation
                : Objects.requireNonNull(membership).discovery();
    }

    private NodeState respond(NodeState request) {
        try {
            return discovery().onRequest(request);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void tick() {
        prober.tick(discovery());
        Optional.ofNullable(membership).ifPresent(current -> current.discovery().tick());
        ticks++;
        if (ticks % (10 * TICKS_PER_SECOND) == 2 * TICKS_PER_SECOND) {
            waitingFor.ifPresent(reason -> LOG.warn("{}", reason));
        }
        if (!divergences.isEmpty() && ticks % TICKS_PER_SECOND == 0) {
            try {
                listDivergences();
            } catch (IOException e) {
                // The operator may be removing the files at this moment.
                LOG.warn("Failed to list the quarantine; retrying", e);
            }
        }
    }

    private void advance() throws IOException, ConfigException {
        if (formation != null) {
            Optional<DataDirectory.Identity> identity = formation.decide();
            if (identity.isEmpty()) {
                waitingFor = Optional.of(formation.status());
                return;
            }
            directories.format(identity.get());
            LOG.info(
                    "Formatted {} for cluster {} with incarnation {}",
                    settings.dataDirectories(),
                    identity.get().clusterId(),
                    identity.get().incarnation());
            formation = null;
            join(true);
        }
        Membership current = Objects.requireNonNull(membership);
        RollbackDetector detector = current.detector();
        Optional<Eviction> eviction = detector.eviction();
        Broker broker = current.broker();
        if (detector.isDecommissioned()) {
            leave(broker != null);
        } else if (detector.isSupersededCopy()) {
            retire(current);
        } else if (eviction.isPresent()) {
            quarantine(current, eviction.get());
        } else if (broker != null) {
            detector.maintain();
            if (!reached.equals(prober.reached())) {
                reached = prober.reached();
                broker.peers().onAddressesChanged();
            }
        } else if (detector.mayStart()) {
            waitingFor = Optional.empty();
            current.startBroker(
                    this, new FatalErrors(reason -> brokerFailed(current, reason), dependencies.platform()));
            LOG.info(
                    "started in {} ms",
                    TimeUnit.NANOSECONDS.toMillis(dependencies.clock().nanos() - createdNanos));
        } else {
            waitingFor = Optional.of(detector.status());
        }
    }

    /**
     * Stopping is the expected end of a running broker's decommission, but an error for a broker that is started
     * afterwards.
     */
    private void leave(boolean wasRunning) throws ConfigException {
        decommissioned = true;
        try {
            DecommissionMarker.write(
                    dependencies.files(), settings.dataDirectories().getFirst());
        } catch (IOException e) {
            LOG.warn("Failed to write {}; the peers will still reject this data directory", DecommissionMarker.FILE, e);
        }
        if (!wasRunning) {
            throw DecommissionMarker.rejection(settings.dataDirectories());
        }
        // The operator may have forced the decommission, or the controller may never have received the report.
        divergences.forEach(LOG::error);
        LOG.info("This broker has been decommissioned and stops. Save what you need from quarantine/ and orphans/,"
                + " if they exist, and then delete its data directories");
        dependencies.platform().runDetached("balsa-decommission", () -> end.accept("the broker was decommissioned"));
    }

    private void brokerFailed(Membership failed, String reason) {
        if (failed.equals(membership)) {
            end.accept(reason);
        }
    }

    private void join(boolean fresh) throws IOException, ConfigException {
        prober.restart();
        membership = new Membership(settings, dependencies, prober, fresh);
        listDivergences();
        divergences.forEach(LOG::error);
    }

    /** Rejoining as a new replica would take over the node id at the original's next restart. */
    private void retire(Membership current) {
        String reason = "The data directory is an older copy of a node that is running, so this node does not join the"
                + " cluster. Stop it. To read the copy, start it where it cannot reach the cluster";
        waitingFor = Optional.of(reason);
        LOG.error("{}", reason);
        membership = null;
        prober.close();
        stopListening();
        current.close();
    }

    private void quarantine(Membership current, Eviction eviction) throws IOException, ConfigException {
        dependencies.platform().branches().mark(RareBranch.DIRECTORY_QUARANTINED);
        LOG.warn(
                "{}. Moving the contents of {} to quarantine/ there and rejoining as a new replica",
                eviction.reason(),
                settings.dataDirectories());
        membership = null;
        current.close();
        directories.quarantine(current.storage().identity(), eviction.reason());
        join(true);
        listen();
    }

    private void listDivergences() throws IOException {
        divergences = directories.quarantined().stream()
                .flatMap(QuarantineReports::of)
                .toList();
    }

    private void listen() throws IOException {
        if (discoveryListener == null) {
            Endpoint endpoint = settings.peerListener();
            discoveryListener = GrpcServers.bind(
                    network.peerListener(endpoint, TransportSettings.DEFAULT, Runnable::run, TcpPeerTransport::reject)
                            .addService(service),
                    "peer.listener=" + endpoint);
        }
    }

    private void stopListening() {
        Server server = discoveryListener;
        discoveryListener = null;
        if (server != null) {
            try (ResourceStack closing = new ResourceStack()) {
                closing.awaitOnClose("discovery listener", GrpcServers.shutdownNow(server));
            }
        }
    }

    /** Stops the node in any phase. Blocks; idempotent. */
    @Override
    public void close() {
        close(new BlockingShutdown()).join();
    }

    /** As {@link #close()}, but leaves the waits to the caller. A second call does not wait for the first one's. */
    public synchronized CompletableFuture<?> close(ShutdownWaits shutdown) {
        if (closed) {
            return CompletableFuture.completedFuture(null);
        }
        closed = true;
        stopListening();
        Membership current = membership;
        if (current != null) {
            opened.awaitOnClose("broker and storage", current::close);
        }
        return opened.close(shutdown);
    }
}
