package dev.balsa.broker.server;

import dev.balsa.broker.api.BrokerApi;
import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.cluster.health.LogStartPoller;
import dev.balsa.broker.cluster.replica.DiskMonitor;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.http.metrics.RequestMetrics;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.peer.transport.GrpcPeerTransport;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.common.net.Endpoint;
import dev.balsa.raft.ReplicaId;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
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
    private final Replication replication;
    private final StateMachines machines;
    private final ControlPlane control;
    private final BrokerApi api;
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
            BrokerThreads threads = BrokerThreads.start(faults.dependencies().platform(), resources);
            context = new BrokerContext(
                    settings, faults, storage, membership.clock(), threads, node.network(), fatal, resources);
            metadata = new MetadataPublisher(storage.loaded());
            replication = new Replication(context, metadata, node.prober(), membership.detector());
            machines = new StateMachines(context, metadata, replication);
            control = new ControlPlane(
                    context, node, membership.detector(), metadata, replication, machines, this::registration);
            RequestMetrics requests = settings.httpListener().isEmpty()
                    ? null
                    : new RequestMetrics(
                            settings.config().get(BrokerKeys.METRICS_MAX_TOPICS),
                            topic -> image().topic(topic) != null);
            ApplicationLayer layer = ApplicationLayer.of(
                    context,
                    metadata,
                    replication,
                    machines,
                    control,
                    requests == null ? RequestObserver.NONE : requests,
                    () -> Optional.ofNullable(monitoring()).map(BrokerMonitoring::stats));
            api = layer.api();
            access = layer.api().access();
            listeners = new Listeners(context, node, replication, control, layer);
            monitoring = requests == null
                    ? null
                    : new BrokerMonitoring(
                            context,
                            node.security().authenticator(),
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
                clientEndpoint(),
                peerEndpoint());
    }

    /** The advertised address of the client listener, with the bound port. */
    public Endpoint clientEndpoint() {
        return listeners.clientEndpoint();
    }

    /** The advertised address of the peer listener, with the bound port. */
    public Endpoint peerEndpoint() {
        return listeners.peerEndpoint();
    }

    /** Whether the broker is registered and has applied the metadata log up to its registration. */
    public boolean isReady() {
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

    DiskMonitor disk() {
        return control.disk;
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

    int quiescentReplicas() {
        return replication.host.quiescentReplicas();
    }

    LeadershipTable leaderships() {
        return replication.leaderships;
    }

    GrpcPeerTransport peers() {
        return replication.transport;
    }

    String clusterId() {
        return context.identity().clusterId();
    }

    private BrokerRegistration registration() {
        return new BrokerRegistration(
                context.brokerId(),
                context.storage().self().incarnation(),
                clientEndpoint().toString(),
                peerEndpoint().toString(),
                context.settings().rack(),
                context.settings().isControllerOnly(),
                FeatureRange.SUPPORTED,
                listeners.kafka.endpoint().map(Endpoint::toString).orElse(""));
    }

    private void schedulePeriodicTasks(ApplicationLayer layer, Membership membership) {
        List<Future<?>> tasks = List.of(
                schedule(0, TICK_INTERVAL_MS, context.faults().periodic(this::tick)),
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
                schedule(STATE_FLUSH_INTERVAL_MS, STATE_FLUSH_INTERVAL_MS, machines.producers::flush),
                schedule(
                        REQUESTED_FLUSH_INTERVAL_MS,
                        REQUESTED_FLUSH_INTERVAL_MS,
                        machines.producers::writeRequestedSnapshots));
        // The control thread itself must outlive the Raft event loops, which submit work to it.
        resources.onClose("periodic tasks", () -> tasks.forEach(task -> task.cancel(false)));
    }

    private Future<?> schedule(long delayMs, long intervalMs, Runnable task) {
        return context.threads().control().scheduleWithFixedDelay(task, delayMs, intervalMs, TimeUnit.MILLISECONDS);
    }

    private void tick() {
        try {
            control.disk.poll();
            control.conditions.tick();
            control.session.tick();
            machines.metadataBarrier.tick(control.controller::readMetadataVersion);
            boolean ready = isReady();
            machines.tick(control.controller, ready);
            listeners.tick(ready
                    && (monitoring == null
                            || monitoring
                                    .watchdog
                                    .stalls(BrokerMonitoring.READINESS_STALL)
                                    .isEmpty()));
        } catch (RuntimeException e) {
            // The executor would silently stop rescheduling the task. During shutdown, errors are expected.
            if (!closed) {
                context.fatal().accept("a periodic task failed: " + e);
            }
        }
    }

    /** Resigns leaderships, drains client requests and closes all components. Blocking, thread-safe and idempotent. */
    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            resources.close();
            LOG.info("broker {} has stopped", context.brokerId());
        }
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
