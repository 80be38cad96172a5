package dev.balsa.broker.server;

import dev.balsa.broker.access.AuditLog;
import dev.balsa.broker.api.AccessControl;
import dev.balsa.broker.api.ActivityApi;
import dev.balsa.broker.api.AdminApi;
import dev.balsa.broker.api.BrokerApi;
import dev.balsa.broker.api.BrokerStats;
import dev.balsa.broker.api.CheckedProducerIds;
import dev.balsa.broker.api.ClassicGroupApi;
import dev.balsa.broker.api.ClientMemory;
import dev.balsa.broker.api.ClusterApi;
import dev.balsa.broker.api.ControllerRouter;
import dev.balsa.broker.api.FetchApi;
import dev.balsa.broker.api.GroupApi;
import dev.balsa.broker.api.GroupRouter;
import dev.balsa.broker.api.InternalTopic;
import dev.balsa.broker.api.KnownLeaders;
import dev.balsa.broker.api.MaintenanceApi;
import dev.balsa.broker.api.MembershipApi;
import dev.balsa.broker.api.MetadataApi;
import dev.balsa.broker.api.MetadataPropagation;
import dev.balsa.broker.api.OffsetApi;
import dev.balsa.broker.api.PartitionPositions;
import dev.balsa.broker.api.PartitionRouter;
import dev.balsa.broker.api.ProduceApi;
import dev.balsa.broker.api.ProducerIdBlocks;
import dev.balsa.broker.api.Quotas;
import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.api.SecurityApi;
import dev.balsa.broker.api.TopicAutoCreation;
import dev.balsa.broker.api.TopicAutoCreator;
import dev.balsa.broker.api.TopicVisibility;
import dev.balsa.broker.api.WriteValidation;
import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.peer.PeerClient;
import dev.balsa.broker.peer.RelayClient;
import dev.balsa.broker.transaction.TransactionRegistrar;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Assembles the application layer on top of the state machines and the control plane. */
record ApplicationLayer(
        BrokerApi api,
        ClientMemory memory,
        PartitionPositions positions,
        TransactionLayer transactions,
        RequestObserver observer) {
    static ApplicationLayer of(
            BrokerContext context,
            MetadataPublisher metadata,
            Replication replication,
            StateMachines machines,
            ControlPlane control,
            RequestObserver observer,
            Supplier<Optional<BrokerStats>> stats) {
        BrokerSettings settings = context.settings();
        BrokerStorage storage = context.storage();
        BrokerThreads threads = context.threads();
        MonotonicClock clock = context.clock();
        KnownLeaders leaders = control.leaders;
        int brokerId = context.brokerId();

        var memory = ClientMemory.forHeap(context.ports().platform().heapBytes());
        var access = new AccessControl(
                settings.authorization(),
                metadata,
                control.session::isReady,
                AuditLog.toLogger(clock),
                clock,
                context.wallClock(),
                threads::runUnlessStopped);
        metadata.listen(access);
        var quotas = new Quotas(metadata, clock, threads::scheduleUnlessStopped);
        var peers = new PeerClient(control.peerChannels, control.forwarding.groups());
        var visibility = new TopicVisibility(metadata, leaders, threads.control(), clock);
        var groupTopic = new InternalTopic(
                GroupTopic.NAME,
                name -> control.controller.createInternalTopic(
                        name, settings.groupTopicPartitions(), settings.groupTopicReplicationFactor()),
                metadata,
                visibility);
        var partitions = new PartitionRouter(brokerId, leaders, machines.replicas, observer);
        var groups = new GroupRouter(brokerId, groupTopic, leaders, machines.coordinators, threads.calls());
        var controller = new ControllerRouter(brokerId, machines.controller, leaders, clock);
        var positions = new PartitionPositions(partitions, peers, context.wallClock(), clock);
        var producerIds = new CheckedProducerIds(
                new ProducerIdBlocks(control.controller, storage.self()),
                metadata,
                context.identity().clusterId());
        var transactions = TransactionLayer.of(context, metadata, machines, control, visibility, producerIds, access);
        TransactionRegistrar registrar = transactions.registrar();
        var validation = new WriteValidation(
                producerIds, registrar, context.wallClock()::millis, clock, threads.validation(), observer);
        TopicAutoCreation autoCreation = settings.createsTopicsAutomatically()
                ? new TopicAutoCreator(metadata, control.controller::autoCreateTopic, visibility)
                : TopicAutoCreation.DISABLED;
        var propagation =
                new MetadataPropagation(brokerId, metadata, control.session::isAlive, peers, threads.control(), clock);
        var api = new BrokerApi(
                context.identity(),
                new ProduceApi(
                        partitions, producerIds, validation, autoCreation, memory.produce(), clock, access, quotas),
                new FetchApi(partitions, clock, threads.responses(), access, quotas),
                new GroupApi(groups, machines.topics, peers, clock, access),
                new ClassicGroupApi(groups, metadata, clock, access),
                new OffsetApi(groups, machines.topics, positions, registrar, context.wallClock(), clock, access),
                transactions.api(),
                new MetadataApi(metadata, leaders, control.session::isAlive, autoCreation, access),
                new AdminApi(
                        controller,
                        metadata,
                        partitions,
                        visibility,
                        propagation,
                        settings.topicDefaults(),
                        settings.partition().maxBatchBytes(),
                        access),
                new ClusterApi(
                        control.health,
                        replication.host,
                        machines.replicas,
                        List.of(machines.coordinators, machines.transactions),
                        storage.logs(),
                        access),
                new MembershipApi(controller, control.health, threads.control(), threads.calls(), access),
                new ActivityApi(replication.elections, metadata, stats, access),
                context.faults().api(brokerId, access),
                new SecurityApi(controller, propagation, access, context.ports().ids(), threads.calls()),
                access,
                new RelayClient(context.identity().clusterId(), control.relayChannels),
                new MaintenanceApi(controller, control.recovery, leaders, access));
        return new ApplicationLayer(api, memory, positions, transactions, observer);
    }
}
