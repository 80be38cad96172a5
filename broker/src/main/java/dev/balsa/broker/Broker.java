package dev.balsa.broker;

import dev.balsa.broker.client.ClientMemory;
import dev.balsa.broker.cluster.health.BrokerInspector;
import dev.balsa.broker.cluster.health.HealthChecker;
import dev.balsa.broker.cluster.health.HealthPeers;
import dev.balsa.broker.cluster.recovery.ClusterRecovery;
import dev.balsa.broker.cluster.recovery.LocalRecovery;
import dev.balsa.broker.config.ControllerVoter;
import dev.balsa.broker.config.Endpoint;
import dev.balsa.broker.controller.BrokerLiveness;
import dev.balsa.broker.controller.MetadataGroup;
import dev.balsa.broker.controller.MetadataPorts;
import dev.balsa.broker.disk.DiskCare;
import dev.balsa.broker.group.GroupTopic;
import dev.balsa.broker.group.host.CoordinatorPorts;
import dev.balsa.broker.group.host.Coordinators;
import dev.balsa.broker.group.host.KnownTopics;
import dev.balsa.broker.group.host.StoredGroups;
import dev.balsa.broker.leadership.Leadership;
import dev.balsa.broker.leadership.LeadershipTable;
import dev.balsa.broker.lifecycle.LifecyclePorts;
import dev.balsa.broker.lifecycle.ReplicaLifecycle;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.movement.ArrivedReplicas;
import dev.balsa.broker.movement.ControllerSeats;
import dev.balsa.broker.partition.PartitionPorts;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.StoredProducers;
import dev.balsa.broker.routing.KnownLeaders;
import dev.balsa.broker.rpc.BrokerIdentity;
import dev.balsa.broker.rpc.ControlServices;
import dev.balsa.broker.rpc.ControllerCalls;
import dev.balsa.broker.rpc.ControllerClient;
import dev.balsa.broker.rpc.ControllerService;
import dev.balsa.broker.rpc.EndpointChannels;
import dev.balsa.broker.rpc.EntrySource;
import dev.balsa.broker.rpc.FetchService;
import dev.balsa.broker.rpc.GroupServices;
import dev.balsa.broker.rpc.MaintenanceClient;
import dev.balsa.broker.rpc.MaintenanceService;
import dev.balsa.broker.rpc.ProduceService;
import dev.balsa.broker.rpc.ProducerIdBlocks;
import dev.balsa.broker.rpc.RecoveryService;
import dev.balsa.broker.rpc.ReportClient;
import dev.balsa.broker.rpc.ReportService;
import dev.balsa.broker.session.BrokerSession;
import dev.balsa.broker.session.BrokerVitals;
import dev.balsa.broker.session.ControllerLink;
import dev.balsa.broker.statemachine.FactEntryFactory;
import dev.balsa.broker.transport.GrpcPeerTransport;
import dev.balsa.broker.transport.PeerAdmission;
import dev.balsa.broker.transport.PeerIdentity;
import dev.balsa.broker.transport.TransportSettings;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.journal.JournalFormat;
import dev.balsa.raft.GroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.runtime.HostPorts;
import dev.balsa.raft.runtime.MultiRaftHost;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One broker, wired together. Everything is made here, in the order it depends on each other, and closed in the reverse one;
 * nothing is found by any other way.
 */
public final class Broker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Broker.class);
    private static final int MAX_KNOWN_GROUPS = 100_000;
    private static final long HOUSEKEEPING_MS = 50;
    /** Bounds what a restart has to apply again from the logs. */
    private static final long STATE_FLUSH_MS = 60_000;
    /** Bounds how long files stay that retention has given up. */
    private static final long HURRIED_FLUSH_MS = 5_000;

    private final BrokerSettings settings;
    private final Node node;
    private final FatalErrors fatal;
    private final ResourceStack opened = new ResourceStack();
    private final FaultSeams faults;
    private final BrokerPorts ports;
    private final BrokerStorage storage;
    private final DiskCare disk;
    private final BrokerThreads threads;
    private final ClientMemory clients;
    private final BrokerIdentity identity;
    private final MetadataPublisher publisher;
    private final LeadershipTable leaderships;
    private final KnownLeaders leaders;
    private final BrokerNetwork network;
    private final ClusterAddresses addresses;
    private final GrpcPeerTransport transport;
    private final MultiRaftHost host;
    private final StoredProducers producers;
    private final ArrivedReplicas arrivals;
    private final Replicas replicas;
    private final KnownTopics topics;
    private final Coordinators coordinators;
    private final ReplicaLifecycle lifecycle;
    private final BrokerLiveness liveness;
    private final MetadataGroup controller;
    private final LocalRecovery localRecovery;
    private final MaintenanceService maintenance;
    private final Readiness readiness = new Readiness();
    private final Server peerServer;
    private final Server clientServer;
    private final BrokerSession session;
    private final BrokerInspector inspector;
    private final HealthChecker health;
    /** Set by housekeeping, before which nothing is ready. */
    private volatile boolean caughtUp;

    private volatile boolean closed;
    private volatile List<ReplicaId> controllerVoters = List.of();

    /**
     * Begins to serve from recovered storage. Blocks until the listeners are bound, not until there is a leader.
     *
     * @throws IOException naming what cannot be used and what to do
     */
    Broker(BrokerSettings settings, Node node, Membership membership, FatalErrors fatal) throws IOException {
        this.settings = settings;
        this.node = node;
        this.fatal = fatal;
        faults = membership.faults();
        ports = faults.ports();
        boolean complete = false;
        try {
            storage = membership.storage();
            identity = new BrokerIdentity(
                    storage.identity().clusterId(), storage.identity().brokerId());
            threads = BrokerThreads.start(ports.platform(), opened);
            clients = new ClientMemory(ports.clock(), ClientMemory.Limits.DEFAULT);
            publisher = new MetadataPublisher(storage.loaded());
            leaderships = new LeadershipTable(identity.brokerId(), MAX_KNOWN_GROUPS);

            leaders = new KnownLeaders(publisher, leaderships, this::isDead);
            addresses = new ClusterAddresses(
                    storage.controllers(), publisher, settings.controllerAddresses(), node.prober());
            network = node.network();
            transport = opened.add("peer transport", transport(membership.detector()));

            host = opened.add("replicas' loops", host());
            producers = new StoredProducers(storage.state(), storage.snapshots(), threads.state(), fatal);
            arrivals = new ArrivedReplicas(publisher);
            replicas = new Replicas(host, partitionPorts());
            topics = new KnownTopics(storage.loaded());
            coordinators = new Coordinators(host, coordinatorPorts());
            liveness =
                    new BrokerLiveness(ports.clock(), settings.sessionTimeout().toNanos());
            lifecycle = opened.add("replica lifecycle", new ReplicaLifecycle(lifecyclePorts()));
            publisher.listen(topics);
            publisher.listen(lifecycle);
            publisher.listen(this::metadataChanged);
            enableFormats(storage.loaded());
            lifecycle.startExisting(storage.loaded());
            controller = startController();
            localRecovery = new LocalRecovery(storage.self(), host, node::fence, publisher, ports.wallClock());
            maintenance = maintenanceService();

            ControllerCalls calls = new ControllerCalls(identity, controller, liveness, publisher, ports.clock());
            EndpointChannels peerChannels =
                    opened.add("calls to peers", new EndpointChannels(addresses::endpoint, network.calls()));
            disk = new DiskCare(
                    identity.clusterId(),
                    identity.brokerId(),
                    storage.logs(),
                    publisher,
                    peerChannels,
                    threads.repairs(),
                    ports.clock(),
                    storage.state()::failure,
                    fatal);
            ControllerClient link = new ControllerClient(identity, calls, leaders, peerChannels, controllerIds());
            EndpointChannels clientChannels =
                    opened.add("forwarded calls", new EndpointChannels(leaders::endpoint, network.calls()));
            GroupServices groups = groupServices(link, peerChannels);

            session = new BrokerSession(
                    identity.brokerId(),
                    this::registration,
                    settings.session(),
                    link,
                    publisher,
                    this::vitals,
                    ports.clock(),
                    fatal);
            HealthPeers healthPeers = new ReportClient(
                    identity,
                    publisher,
                    addresses,
                    transport::isConnected,
                    opened.add("health checks", new EndpointChannels(addresses::endpoint, network.calls())),
                    clientChannels);
            inspector = inspector(healthPeers);
            health = new HealthChecker(
                    inspector,
                    healthPeers,
                    publisher,
                    () -> controllerSeats().wish().replicas(),
                    threads.control(),
                    ports.clock());
            peerServer = startPeerServer(new ControllerService(calls), groups.forPeers());
            clientServer = startClientServer(clientChannels, link, groups);
            scheduleHousekeeping(link);
            complete = true;
        } finally {
            if (!complete) {
                opened.close();
            }
        }
        LOG.info(
                "broker {} of cluster {} serves clients at {} and brokers at {}",
                identity.brokerId(),
                identity.clusterId(),
                clientEndpoint(),
                peerEndpoint());
    }

    /** Where clients reach it, the port filled in. */
    public Endpoint clientEndpoint() {
        return settings.advertisedListener(clientServer.getPort());
    }

    /** Where other brokers reach it, the port filled in. */
    public Endpoint peerEndpoint() {
        return settings.advertisedPeerListener(peerServer.getPort());
    }

    /** Registered with the controller, and everything that was decided before is applied here. */
    public boolean isReady() {
        return session.isReady();
    }

    /** What becomes of its disk. */
    DiskCare disk() {
        return disk;
    }

    /** Requires two witnesses: a broker that only this one or only the controller cannot reach may still serve clients. */
    private boolean isDead(int brokerId) {
        return !session.isAlive(brokerId) && !transport.isConnected(brokerId);
    }

    MetadataImage image() {
        return publisher.image();
    }

    List<ReplicaId> controllerVoters() {
        return controllerVoters;
    }

    GrpcPeerTransport peers() {
        return transport;
    }

    String clusterId() {
        return identity.clusterId();
    }

    private static int cores() {

        return Runtime.getRuntime().availableProcessors();
    }

    private List<Integer> controllerIds() {
        return storage.controllers().stream().map(ControllerVoter::brokerId).toList();
    }

    private GrpcPeerTransport transport(PeerAdmission admission) {
        return new GrpcPeerTransport(
                new PeerIdentity(
                        identity.clusterId(),
                        identity.brokerId(),
                        storage.self().incarnation()),
                addresses,
                admission,
                leaderships,
                network.lanes(TransportSettings.DEFAULT),
                ports.platform().timer("balsa-peers"),
                TransportSettings.DEFAULT,
                ports.clock(),
                new Random(ports.seeds().getAsLong()));
    }

    private MultiRaftHost host() {
        long seed = ports.seeds().getAsLong();
        HostPorts hostPorts = new HostPorts(
                storage.logs(),
                faults.inFrontOf(transport),
                ports.clock(),
                group -> new SplittableRandom(seed ^ group.value()),
                threads.coldReads(),
                fatal::accept);
        return ports.platform().host(settings.host(cores()), hostPorts, network);
    }

    private PartitionPorts partitionPorts() {
        return new PartitionPorts(
                ports.wallClock()::millis,
                ports.clock(),
                producers,
                leaderships::observe,
                threads.coldReads(),
                arrivals::of,
                settings.retention(ports, publisher));
    }

    private CoordinatorPorts coordinatorPorts() {
        return new CoordinatorPorts(
                settings.groups(),
                topics,
                group -> new StoredGroups(storage.state(), storage.snapshots(), group),
                threads.state(),
                ports.wallClock(),
                ports.clock(),
                leaderships::observe,
                arrivals::of,
                settings.retention(ports, publisher),
                fatal);
    }

    /** Calls to coordinators wait for news: they get connections of their own. */
    private GroupServices groupServices(ControllerClient link, EndpointChannels peers) {
        return new GroupServices(new GroupServices.Needs(
                identity,
                publisher,
                leaders,
                replicas,
                coordinators,
                topics,
                link,
                opened.add("calls to coordinators", new EndpointChannels(leaders::endpoint, network.calls())),
                peers,
                threads.control(),
                threads.calls(),
                ports.wallClock(),
                ports.clock(),
                settings.groupTopicPartitions(),
                settings.groupTopicReplicationFactor()));
    }

    private LifecyclePorts lifecyclePorts() {
        return new LifecyclePorts(
                storage.self(),
                storage.logs(),
                replicas,
                Map.of(GroupTopic.NAME, coordinators),
                storage.images(),
                producers,
                settings.partition(),
                settings.raft(),
                threads.replicas(),
                () -> caughtUp,
                fatal);
    }

    private MetadataGroup startController() {
        MetadataPorts metadataPorts = new MetadataPorts(
                settings.controller(),
                controllerIds(),
                storage.images(),
                publisher,
                liveness,
                ports.ids(),
                ports.wallClock(),
                ports.clock(),
                this::controllerStatusChanged,
                controllerSeats(),
                settings.retention(ports, publisher),
                threads.state(),
                fatal);

        MetadataGroup[] made = new MetadataGroup[1];
        host.start(
                storage.metadataLog(),
                settings.metadataRaft(storage.controllerPlace()),
                new FactEntryFactory(ports.wallClock()),
                storage.images().attach((PartitionLog) storage.metadataLog()),
                group -> {
                    made[0] = new MetadataGroup(group, metadataPorts);
                    return made[0].listener();
                });
        return Objects.requireNonNull(made[0], "the host asks for the listener while it starts the group");
    }

    private ControllerSeats controllerSeats() {
        return new ControllerSeats(
                storage.controllers().stream().map(ControllerVoter::replicaId).toList(), publisher);
    }

    private BrokerInspector inspector(HealthPeers peers) {
        BrokerInspector.Sources sources = new BrokerInspector.Sources(
                storage.self(),
                publisher,
                host,
                replicas,
                storage.logs(),
                this::vitals,
                session::isReady,
                node::divergences,
                BrokerSettings.TICK_MS);
        return new BrokerInspector(sources, peers, threads.control(), ports.clock());
    }

    private void controllerStatusChanged(RaftStatus status) {
        controllerVoters = status.configuration().voters();
        ReplicaId leader = status.leader();
        leaderships.observe(GroupId.METADATA, status.term(), leader == null ? Leadership.UNKNOWN : leader.brokerId());
    }

    private MaintenanceService maintenanceService() {
        MaintenanceClient peers = new MaintenanceClient(identity, localRecovery, addresses::endpoint, network.calls());
        ClusterRecovery recovery = new ClusterRecovery(
                storage.self(), () -> addresses.current().keySet(), peers, publisher, controller, ports.clock());
        return new MaintenanceService(recovery, controller, leaders, ports.clock(), peers);
    }

    private void enableFormats(MetadataImage image) {
        if (image.featureLevel() >= FeatureLevel.OPERATIONS) {
            storage.logs().stores().forEach(store -> store.useJournalFormat(JournalFormat.V4));
        }
    }

    private void metadataChanged(MetadataDelta delta) {
        enableFormats(delta.image());
        delta.deleted()
                .forEach(deleted -> leaderships.forget(deleted.partition().group()));
        if (delta.brokersChanged()) {
            threads.control().execute(transport::addressesChanged);
        }
    }

    private BrokerRegistration registration() {
        return new BrokerRegistration(
                identity.brokerId(),
                storage.self().incarnation(),
                clientEndpoint().toString(),
                peerEndpoint().toString(),
                settings.rack(),
                settings.isControllerOnly(),
                FeatureRange.SUPPORTED);
    }

    private BrokerVitals vitals() {
        return disk.vitals(replicas.leaders());
    }

    private Server startPeerServer(BindableService controllerService, BindableService positions) throws IOException {
        Endpoint endpoint = settings.peerListener();
        ServerBuilder<?> builder = network.peerListener(endpoint, TransportSettings.DEFAULT, threads.calls());
        Server server = BoundServer.bind(
                faults.peers(builder)
                        .addService(transport.start(faults.inFrontOf(host)))
                        .addService(node.handOverPeerListener())
                        .addService(new RecoveryService(identity.clusterId(), localRecovery))
                        .addService(maintenance.forPeers())
                        .addService(controllerService)
                        .addService(positions)
                        .addService(new ReportService(identity, inspector))
                        .addService(new EntrySource(identity.clusterId(), storage.logs())),
                "peer.listener",
                endpoint);
        opened.onClose("peer listener", () -> BoundServer.cut(server));
        return server;
    }

    private Server startClientServer(EndpointChannels channels, ControllerLink link, GroupServices groups)
            throws IOException {
        Endpoint endpoint = settings.listener();
        ServerBuilder<?> builder = settings.clientListener(endpoint, network, threads, clients);
        builder.addService(new ProduceService(
                        identity,
                        leaders,
                        channels,
                        replicas,
                        new ProducerIdBlocks(link, this::registration),
                        ports.wallClock()::millis,
                        ports.clock(),
                        clients.produce())
                .definition());
        builder.addService(new FetchService(identity, leaders, channels, replicas, ports.clock(), threads.answers()));
        ControlServices.of(new ControlServices.Needs(
                        identity,
                        controller,
                        health,
                        publisher,
                        leaders,
                        session,
                        host,
                        replicas,
                        coordinators,
                        storage.logs(),
                        channels,
                        settings.topicDefaults(),
                        threads.control(),
                        ports.clock()))
                .forEach(builder::addService);
        groups.forClients().forEach(builder::addService);
        builder.addService(maintenance);
        builder.addService(readiness.service()).addService(ProtoReflectionServiceV1.newInstance());
        Server server = BoundServer.bind(faults.clients(builder, identity), "listener", endpoint);
        opened.onClose("client listener", () -> endServing(server));
        return server;
    }

    private void scheduleHousekeeping(ControllerLink link) {
        readiness.show(false);
        List<Future<?>> periodic = List.of(
                every(0, HOUSEKEEPING_MS, faults.periodic(() -> keepSession(link))),
                every(STATE_FLUSH_MS, STATE_FLUSH_MS, producers::flush),
                every(HURRIED_FLUSH_MS, HURRIED_FLUSH_MS, producers::flushIfWanted));
        // Only these end now: replicas' loops hand work to the same thread until they have ended themselves.
        opened.onClose("housekeeping", () -> periodic.forEach(task -> task.cancel(false)));
    }

    private Future<?> every(long firstMs, long periodMs, Runnable task) {
        return threads.control().scheduleWithFixedDelay(task, firstMs, periodMs, TimeUnit.MILLISECONDS);
    }

    private void keepSession(ControllerLink link) {
        try {
            disk.look();
            clients.endWhoHoldsUp();
            session.tick();
            arrivals.report(link);
            caughtUp = session.isReady();
            lifecycle.retry();
            readiness.show(session.isReady());
        } catch (RuntimeException e) {
            // A periodic task that throws is never run again, silently. While the broker stops, what it uses goes under
            // it.
            if (!closed) {
                fatal.accept("the session with the controller failed: " + e);
            }
        }
    }

    /** Gives up leaderships, answers what can be answered, closes everything. Blocks; any thread, any number of times. */
    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            opened.close();
            LOG.info("broker {} has stopped", identity.brokerId());
        }
    }

    /** Vanishes from the network first, as a killed process does, so that nobody is told anything; then closes. For tests. */
    synchronized void vanish() {
        if (!closed) {
            closed = true;
            transport.close();
            peerServer.shutdownNow();
            clientServer.shutdownNow();
            opened.close();
        }
    }

    private void endServing(Server server) throws InterruptedException {
        readiness.end();
        server.shutdown();
        // Now, while answers can still be sent: what is not committed by then ends as unknown, and others take over.
        host.close();
        if (!server.awaitTermination(settings.shutdownTimeout().toMillis(), TimeUnit.MILLISECONDS)) {
            BoundServer.cut(server);
        }
    }
}
