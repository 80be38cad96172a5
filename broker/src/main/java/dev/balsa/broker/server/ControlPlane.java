package dev.balsa.broker.server;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.fetch.FetchSessions;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.api.memory.HttpBudget;
import dev.balsa.broker.api.memory.SocketMemory;
import dev.balsa.broker.api.routing.ControllerPeers;
import dev.balsa.broker.api.routing.KnownLeaders;
import dev.balsa.broker.bootstrap.RollbackDetector;
import dev.balsa.broker.cluster.health.BrokerInspector;
import dev.balsa.broker.cluster.health.ConditionMonitor;
import dev.balsa.broker.cluster.health.DivergenceHealth;
import dev.balsa.broker.cluster.health.HealthChecker;
import dev.balsa.broker.cluster.health.HealthPeers;
import dev.balsa.broker.cluster.health.LastDivergenceHealth;
import dev.balsa.broker.cluster.health.LoadMonitor;
import dev.balsa.broker.cluster.health.LogStartPoller;
import dev.balsa.broker.cluster.health.ObjectStoreHealth;
import dev.balsa.broker.cluster.health.StateLossHealth;
import dev.balsa.broker.cluster.recovery.ClusterRecovery;
import dev.balsa.broker.cluster.recovery.LocalRecovery;
import dev.balsa.broker.cluster.recovery.RecoveryPeers;
import dev.balsa.broker.cluster.replica.DiskMonitor;
import dev.balsa.broker.cluster.replica.RebuildPeers;
import dev.balsa.broker.cluster.replica.RebuildTrigger;
import dev.balsa.broker.cluster.replica.RepairPeers;
import dev.balsa.broker.cluster.replica.ReplicaSurvey;
import dev.balsa.broker.cluster.session.BrokerSession;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.http.metrics.ConditionMetrics;
import dev.balsa.broker.http.metrics.ObjectStoreMetrics;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.transport.TcpPeerTransport;
import dev.balsa.broker.replication.reassignment.Successors;
import dev.balsa.log.StoreHealth;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.IOException;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns this broker's cooperation with its peers outside Raft: the controller session, health checks, disk repair
 * and recovery. It also owns the connections for all peer calls.
 */
final class ControlPlane {
    private static final Logger LOG = LoggerFactory.getLogger(ControlPlane.class);

    final KnownLeaders leaders;
    final PeerConnections peers;
    final ControllerPeers controller;
    final DiskMonitor disk;
    final RebuildTrigger rebuilds;
    final ClientMemory memory;
    final FetchSessions fetchSessions;
    final ConnectionBudget connections;
    final HttpBudget http;
    final ConditionMonitor conditions;
    final LoadMonitor load;
    final BrokerSession session;
    final HealthChecker health;
    final LogStartPoller logStarts;
    final ClusterRecovery recovery;

    private final TcpPeerTransport transport;

    /** @param registration first called by {@link BrokerSession#tick}, once the listeners are bound */
    ControlPlane(
            BrokerContext context,
            Node node,
            RollbackDetector detector,
            MetadataSource metadata,
            Replication replication,
            StateMachines machines,
            Supplier<BrokerRegistration> registration)
            throws IOException {
        BrokerIdentity identity = context.identity();
        BrokerStorage storage = context.storage();
        BrokerThreads threads = context.threads();
        MonotonicClock clock = context.clock();
        ClusterAddresses addresses = replication.addresses;
        transport = replication.transport;
        leaders = new KnownLeaders(
                metadata,
                replication.leaderships,
                this::isDead,
                id -> id == context.brokerId() || replication.transport.isConnected(id),
                replication.host::prioritize);
        peers = new PeerConnections(context, node, detector, metadata, replication);
        var repairs = new RepairPeers(peers.control);
        machines.cleaner.copyFrom(repairs::readCompacted);
        disk = new DiskMonitor(
                identity.brokerId(),
                storage.logs(),
                metadata,
                () -> addresses.current().keySet(),
                repairs,
                threads.repairs(),
                clock,
                storage::stateFailure,
                context.fatal());
        rebuilds = new RebuildTrigger(
                replication.host,
                machines.replicas,
                storage.logs(),
                new ReplicaSurvey(identity.brokerId(), peers.control),
                machines.halts,
                clock);
        context.monitors().healthChecks.add(new StateLossHealth(rebuilds));

        BrokerPlatform platform = context.dependencies().platform();
        memory = ClientMemory.forMemory(context.heap(), platform.directMemoryBytes());
        memory.evictor().start(clock, threads::scheduleUnlessStopped);
        fetchSessions = new FetchSessions(
                context.heap().account(HeapUse.FETCH_SESSIONS),
                () -> context.dependencies().ids().get().hashCode(),
                context.clock(),
                context.threads()::scheduleUnlessStopped);
        connections = connectionBudget(context, metadata);
        long maxOpenFiles = context.dependencies().files().maxOpenFiles();
        http = node.httpBudget();
        http.useLimits(
                context.heap().account(HeapUse.HTTP),
                () -> context.settings()
                        .maxHttpConnections(
                                maxOpenFiles, metadata.image().brokers().size()));
        Monitors monitors = context.monitors();
        monitors.limits.add(memory::limits);
        monitors.limits.add(() -> List.of(fetchSessions.usage(), connections.usage()));
        if (context.settings().httpListener().isPresent()) {
            monitors.limits.add(http::limits);
        }
        conditions = new ConditionMonitor(
                new ConditionMonitor.Sources(
                        monitors.limits,
                        storage.logs().directories(),
                        node.security()::remainingValidityMs,
                        replication.host::wakeListeners),
                clock);

        load = loadMonitor(context, metadata, replication, peers.control, machines.successors);
        var local = new ControllerPeers.Local(
                identity.brokerId(),
                machines.controller,
                machines.liveness,
                metadata,
                clock,
                context.wallClock(),
                broker -> replication.host.addObserver(RaftGroupId.METADATA, broker));
        controller = new ControllerPeers(
                local,
                leaders,
                peers.control,
                () -> metadata.image().membership().controllersOr(context.initialControllerIds()),
                machines::capacity,
                () -> node.hasDivergedQuarantine()
                        || !machines.halts.diverged().reports().isEmpty());
        session = new BrokerSession(
                identity.brokerId(),
                registration,
                context.settings().session(),
                controller,
                metadata,
                clock,
                context.fatal());

        var reports = new HealthPeers(
                identity.brokerId(),
                addresses,
                transport::isConnected,
                id -> node.routes().hasDetour(addresses.endpoint(id)),
                peers.health,
                task -> threads.scheduleUnlessStopped(task, 0));
        logStarts = new LogStartPoller(
                () -> disk.health() == StoreHealth.READ_ONLY,
                metadata,
                machines.replicas,
                reports,
                replication.host::wakeListeners);
        var objectStore = new ObjectStoreHealth(context.objects(), monitors.storeUsers);
        monitors.healthChecks.addAll(List.of(
                new DivergenceHealth(node::divergences), new LastDivergenceHealth(), conditions, load, objectStore));
        DeploymentChecks.register(context, node.security(), metadata, addresses);
        monitors.metrics.add(new ConditionMetrics(conditions::conditions));
        monitors.metrics.add(load);
        monitors.metrics.add(new ObjectStoreMetrics(context.brokerId(), objectStore));
        var sources = new BrokerInspector.Sources(
                storage.self(),
                metadata,
                replication.host,
                machines.replicas,
                machines::isInactiveCoordinator,
                storage.logs(),
                disk::stats,
                session::isReady,
                context.clusterClock()::status,
                conditions::limits,
                context.settings().config(),
                monitors.healthChecks,
                BrokerSettings.TICK_MS);
        var inspector = new BrokerInspector(sources, reports, threads.control(), clock);
        health = new HealthChecker(
                inspector,
                reports,
                metadata,
                () -> machines.targetControllers().target().replicas(),
                context.settings().electionTimeout(),
                threads.control(),
                clock,
                context.heap().account(HeapUse.LISTINGS));

        var localRecovery = new LocalRecovery(
                storage.self(),
                replication.host,
                machines.replicas,
                node::fence,
                metadata,
                context.wallClock(),
                machines.halts::groupsWithLogs);
        recovery = new ClusterRecovery(
                storage.self(),
                () -> addresses.current().keySet(),
                new RecoveryPeers(identity.brokerId(), peers.recovery, detector),
                metadata,
                machines.controller,
                session::isReady,
                clock);

        machines.halts.rebuildWith(new RebuildPeers(storage.self(), peers.control));
        controller.serve(peers.handlers);
        load.serve(peers.handlers);
        HealthPeers.serve(peers.handlers, inspector);
        RebuildPeers.serve(peers.handlers, replication.host);
        ReplicaSurvey.serve(peers.handlers, replication.host, machines.replicas);
        RecoveryPeers.serve(peers.handlers, localRecovery, detector.startId());
        RepairPeers.serve(peers.handlers, storage.logs());
    }

    private static LoadMonitor loadMonitor(
            BrokerContext context,
            MetadataSource metadata,
            Replication replication,
            PeerCalls peers,
            Successors successors) {
        var sources = new LoadMonitor.Sources(
                context.brokerId(),
                metadata,
                context.storage().logs().directories(),
                context.monitors().overloadSignals,
                replication.host::probeLoops,
                replication.host::wakeListeners,
                replication.transport::isConnected);
        return new LoadMonitor(sources, peers, successors, context.clock());
    }

    private static ConnectionBudget connectionBudget(BrokerContext context, MetadataSource metadata)
            throws IOException {
        long maxOpenFiles = context.dependencies().files().maxOpenFiles();
        BrokerSettings settings = context.settings();
        IntSupplier max = () ->
                settings.maxConnections(maxOpenFiles, metadata.image().brokers().size());
        if (max.getAsInt() < settings.config().get(BrokerKeys.MAX_CONNECTIONS)) {
            LOG.warn(
                    "Accepting only {} client connections, because this process may open only {} files; raise that limit (ulimit -n, LimitNOFILE) or lower max.connections",
                    max.getAsInt(),
                    maxOpenFiles);
        }
        return new ConnectionBudget(
                max,
                context.heap().account(HeapUse.CONNECTIONS),
                SocketMemory.forDirectMemory(context.dependencies().platform().directMemoryBytes()),
                context.clock());
    }

    /**
     * Requires two witnesses: a broker that only this one or only the controller cannot reach may still serve
     * clients.
     */
    boolean isDead(int brokerId) {
        return !session.isAlive(brokerId) && !transport.isConnected(brokerId);
    }

    /** Unlike {@link #isDead}, this is false while a node that has just started knows nothing about its peers. */
    boolean isConfirmedDead(int brokerId) {
        return session.knowsLiveness() && isDead(brokerId);
    }
}
