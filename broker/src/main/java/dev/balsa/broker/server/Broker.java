package dev.balsa.broker.server;

import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.cluster.health.HealthCheck;
import dev.balsa.broker.cluster.health.LogStartPoller;
import dev.balsa.broker.cluster.replica.DiskMonitor;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.http.BrokerAccess;
import dev.balsa.broker.http.metrics.RequestMetrics;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.peer.transport.TcpPeerTransport;
import dev.balsa.broker.replication.leadership.InSyncAnnouncer;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.common.net.Endpoint;
import dev.balsa.raft.ReplicaId;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The composition root of a running broker. It starts the components in dependency order, runs their periodic
 * tasks, and closes them in reverse order.
 */
public final class Broker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Broker.class);
    private static final long TICK_INTERVAL_MS = 50;
    private static final long MAX_IDLE_TICK_INTERVAL_MS = 300;
    private static final long ORPHAN_SWEEP_INTERVAL_MS = 3_000;
    private static final long SAVE_TIME_INTERVAL_MS = 1_000;
    private static final long PRODUCER_EXPIRY_INTERVAL_MS = 1_000;
    /** Bounds the log that a restart has to replay. */
    private static final long STATE_FLUSH_INTERVAL_MS = 60_000;
    /** Bounds how long segment deletion waits for the producer state to be flushed. */
    private static final long REQUESTED_FLUSH_INTERVAL_MS = 5_000;

    private final ResourceStack resources = new ResourceStack();
    private final BrokerContext context;
    private final MetadataPublisher metadata;
    private final ObjectStores stores;
    private final Replication replication;
    private final StateMachines machines;
    private final ControlPlane control;
    private final BrokerApi api;
    private final Features features;
    private final AccessControl access;
    private final Listeners listeners;
    private final @Nullable BrokerMonitoring monitoring;
    private volatile boolean closed;
    /**
     * Starts serving from recovered storage. Returns once the listeners are bound, without waiting for leaders.
     *
     * @throws IOException with the cause and a remedy, if the broker cannot start
     */
    Broker(BrokerSettings settings, Node node, Membership membership, FatalErrors fatal) throws IOException {
        boolean started = false;
        try {
            FaultInjection faults = membership.faults();
            BrokerStorage storage = membership.storage();
            BrokerPlatform platform = faults.dependencies().platform();
            BrokerThreads threads =
                    BrokerThreads.start(platform, PoolSizes.of(platform.cores(), storage.heap()), resources);
            metadata = new MetadataPublisher(storage.loaded());
            stores = new ObjectStores(settings.config(), faults.dependencies(), storage, metadata, threads, resources);
            context = new BrokerContext(
                    settings,
                    faults,
                    storage,
                    membership.clock(),
                    threads,
                    node.network(),
                    stores.objects,
                    new Monitors(),
                    fatal,
                    resources);
            replication = new Replication(context, metadata, node.prober(), node.routes(), membership.detector());
            features = Features.of(context, metadata);
            machines = new StateMachines(context, metadata, replication, features);
            control = new ControlPlane(
                    context, node, membership.detector(), metadata, replication, machines, this::registration);
            machines.metadataBarrier.connect(control.controller::readMetadataVersion);
            RequestMetrics requests = settings.httpListener().isEmpty()
                    ? null
                    : new RequestMetrics(
                            settings.config().get(BrokerKeys.METRICS_MAX_TOPICS),
                            topic -> image().topic(topic) != null);
            ApplicationLayer layer = ApplicationLayer.of(
                    context,
                    node.security(),
                    metadata,
                    replication,
                    machines,
                    control,
                    features,
                    requests == null ? RequestObserver.NONE : requests);
            api = layer.api();

            access = layer.api().access();
            listeners = new Listeners(context, node, replication, control, layer);
            monitoring = requests == null
                    ? null
                    : new BrokerMonitoring(
                            context,
                            new BrokerAccess(api, layer.memory(), node.security(), listeners.local),
                            metadata,
                            replication,
                            machines,
                            control,
                            layer,
                            requests);
            schedulePeriodicTasks(layer, membership);
            started = true;
        } finally {
            if (!started) {
                resources.close();
            }
        }
        LOG.info(
                "broker {} of cluster {} serves clients at {} and brokers at {}",
                context.brokerId(),
                clusterId(),
                listeners.advertised(),
                peerEndpoint());
    }

    /** The advertised address of the first gRPC listener, with the bound port. */
    Endpoint clientEndpoint() {
        return listeners.advertised().stream()
                .filter(listener -> listener.protocol() == ListenerProtocol.GRPC)
                .map(listener -> Endpoint.parse(listener.endpoint()))
                .findFirst()
                .orElseThrow();
    }

    /** The advertised address of the peer listener, with the bound port. */
    Endpoint peerEndpoint() {
        return listeners.peerEndpoint();
    }

    /** Whether the broker is registered and has applied the metadata log up to its registration. */
    boolean isReady() {
        return control.session.isReady();
    }

    /** Null without an HTTP listener. */
    @Nullable
    BrokerMonitoring monitoring() {
        return monitoring;
    }

    AccessControl access() {
        return access;
    }

    /** The state of the disks and their repairs, for inspection. */
    public DiskMonitor disk() {
        return control.disk;
    }

    /** The registered health checks. Tests may add to them. */
    public List<HealthCheck> healthChecks() {
        return context.monitors().healthChecks;
    }

    /** The application layer, for front ends. */
    public BrokerApi api() {
        return api;
    }

    /** The metadata that this broker has applied. */
    public MetadataImage image() {
        return metadata.image();
    }

    List<ReplicaId> controllerVoters() {
        return machines.controllerVoters();
    }

    int awakeReplicas() {
        return replication.host.awakeReplicas();
    }

    /** The partition replicas of this broker, for inspection. */
    public Replicas replicas() {
        return machines.replicas;
    }

    LeadershipTable leaderships() {
        return replication.leaderships;
    }

    TcpPeerTransport peers() {
        return replication.transport;
    }

    public String clusterId() {
        return context.identity().clusterId();
    }

    private BrokerRegistration registration() {
        return new BrokerRegistration(
                context.brokerId(),
                context.storage().self().incarnation(),
                listeners.advertised(),
                peerEndpoint().toString(),
                context.settings().rack(),
                context.settings().isControllerOnly(),
                context.dependencies().platform().featureLevels(),
                context.settings().config().topicDefaults());
    }

    private void schedulePeriodicTasks(ApplicationLayer layer, Membership membership) {
        scheduleTick(context.faults().periodic(this::tick), 0);
        List<Future<?>> tasks = List.of(
                schedule(
                        ORPHAN_SWEEP_INTERVAL_MS,
                        ORPHAN_SWEEP_INTERVAL_MS,
                        layer.transactions().orphans()::sweep),
                schedule(
                        SAVE_TIME_INTERVAL_MS,
                        SAVE_TIME_INTERVAL_MS,
                        () -> context.threads().state().execute(membership::saveTime)),
                schedule(PRODUCER_EXPIRY_INTERVAL_MS, PRODUCER_EXPIRY_INTERVAL_MS, machines.producerExpiry::poll),
                schedule(
                        LogStartPoller.INTERVAL.toMillis(),
                        LogStartPoller.INTERVAL.toMillis(),
                        control.logStarts::poll),
                schedule(InSyncAnnouncer.INTERVAL_MS, InSyncAnnouncer.INTERVAL_MS, replication::announceInSyncReplicas),
                schedule(STATE_FLUSH_INTERVAL_MS, STATE_FLUSH_INTERVAL_MS, machines.partitionStates::flush),
                schedule(
                        REQUESTED_FLUSH_INTERVAL_MS,
                        REQUESTED_FLUSH_INTERVAL_MS,
                        machines.partitionStates::writeRequestedSnapshots));
        // The control thread itself must outlive the Raft event loops, which submit work to it.
        resources.onClose("periodic tasks", () -> tasks.forEach(task -> task.cancel(false)));
    }

    private Future<?> schedule(long delayMs, long intervalMs, Runnable task) {
        return context.threads()
                .control()
                .scheduleWithFixedDelay(() -> runPeriodic(task), delayMs, intervalMs, TimeUnit.MILLISECONDS);
    }

    private void scheduleTick(Runnable tick, long delayMs) {
        context.threads()
                .scheduleUnlessStopped(
                        () -> runPeriodic(() -> {
                            if (!closed) {
                                tick.run();
                                long nextMs = nextTickMs();
                                control.load.expectTickIn(nextMs);
                                scheduleTick(tick, nextMs);
                            }
                        }),
                        TimeUnit.MILLISECONDS.toNanos(delayMs));
    }

    /** While all replicas are quiescent, a tick only sends the heartbeat and looks for new problems. */
    private long nextTickMs() {
        // An observer of the metadata log never quiesces.
        int observers = machines.controllerVoters().contains(context.storage().self()) ? 0 : 1;
        boolean isIdle = replication.host.awakeReplicas() <= observers
                && isReady()
                && control.conditions.isIdle()
                && control.load.isIdle();
        long sleepMs = isIdle ? TimeUnit.NANOSECONDS.toMillis(control.session.sleepNanos()) + 1 : 0;
        return Math.clamp(sleepMs, TICK_INTERVAL_MS, MAX_IDLE_TICK_INTERVAL_MS);
    }

    private void tick() {
        control.load.tick();
        control.disk.poll();
        control.rebuilds.poll();
        control.conditions.tick();
        control.session.tick();
        boolean ready = isReady();
        if (ready) {
            replication.elections.expectNewGroupsFrom(metadata.image().nextGroupId());
        }
        replication.electionLog.poll();
        stores.tick(machines.controller, metadata.image());
        machines.tick(control.controller, ready);
        features.tick();
        listeners.tick(ready
                && (monitoring == null
                        || monitoring
                                .watchdog
                                .stalls(BrokerMonitoring.READINESS_STALL)
                                .isEmpty()));
    }

    private void runPeriodic(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            // The executor would silently stop rescheduling the task. During shutdown, errors are expected.
            if (!closed) {
                context.fatal().accept("a periodic task failed: " + e);
            }
        }
    }

    /** Resigns leaderships, drains client requests and closes all components. Blocking, thread-safe and idempotent. */
    @Override
    public void close() {
        close(new BlockingShutdown()).join();
    }

    synchronized CompletableFuture<?> close(ShutdownWaits shutdown) {
        if (closed) {
            return CompletableFuture.completedFuture(null);
        }
        closed = true;
        return resources.close(shutdown).thenRun(() -> LOG.info("broker {} has stopped", context.brokerId()));
    }

    /** Drops all connections before closing, so that peers and clients observe a crash. For tests. */
    synchronized void abort() {
        if (!closed) {
            closed = true;
            replication.transport.close();
            listeners.abort();
            resources.close();
        }
    }
}
