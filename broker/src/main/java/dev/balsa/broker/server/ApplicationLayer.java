package dev.balsa.broker.server;

import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.admin.ActivityHistory;
import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.api.admin.ClusterApi;
import dev.balsa.broker.api.admin.ConfigApi;
import dev.balsa.broker.api.admin.ElectionApi;
import dev.balsa.broker.api.admin.HistoryApi;
import dev.balsa.broker.api.admin.MaintenanceApi;
import dev.balsa.broker.api.admin.MembershipApi;
import dev.balsa.broker.api.admin.MetadataApi;
import dev.balsa.broker.api.admin.MetadataPropagation;
import dev.balsa.broker.api.admin.QuorumApi;
import dev.balsa.broker.api.admin.SecurityApi;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.fetch.ReplicaSelector;
import dev.balsa.broker.api.group.ClassicGroupApi;
import dev.balsa.broker.api.group.GroupApi;
import dev.balsa.broker.api.group.GroupFaultApi;
import dev.balsa.broker.api.group.GroupRouter;
import dev.balsa.broker.api.group.GroupTypes;
import dev.balsa.broker.api.group.OffsetApi;
import dev.balsa.broker.api.group.PartitionPositions;
import dev.balsa.broker.api.group.ShareGroupApi;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.api.produce.CheckedProducerIds;
import dev.balsa.broker.api.produce.ProduceApi;
import dev.balsa.broker.api.produce.ProducerIdBlocks;
import dev.balsa.broker.api.produce.WriteValidation;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.api.routing.InternalTopic;
import dev.balsa.broker.api.routing.KnownLeaders;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.api.routing.TopicAutoCreation;
import dev.balsa.broker.api.routing.TopicAutoCreator;
import dev.balsa.broker.api.routing.TopicVisibility;
import dev.balsa.broker.api.search.SearchApi;
import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.frontend.Relay;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.metadata.TransactionRegistrar;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.broker.queue.api.DeadLetterWriter;
import dev.balsa.broker.queue.api.DeliveryDependencies;
import dev.balsa.broker.queue.api.DeliveryPeers;
import dev.balsa.broker.queue.api.LastDeliveries;
import dev.balsa.broker.queue.api.QueueAdminApi;
import dev.balsa.broker.queue.api.QueueApi;
import dev.balsa.broker.queue.api.QueueController;
import dev.balsa.broker.queue.api.QueuePartitions;
import dev.balsa.broker.queue.api.QueueResolver;
import dev.balsa.broker.queue.api.RedriveApi;
import dev.balsa.broker.queue.api.ShareFetchApi;
import dev.balsa.broker.queue.api.StartOffsets;
import dev.balsa.broker.security.access.AuditLog;
import dev.balsa.proto.v1.QueueStart;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;

/** Assembles the application layer on top of the state machines and the control plane. */
record ApplicationLayer(
        BrokerApi api,
        ClientMemory memory,
        PartitionPositions positions,
        ActivityHistory activity,
        TransactionLayer transactions,
        BackupAssembly backups,
        RequestObserver observer) {
    static ApplicationLayer of(
            BrokerContext context,
            MetadataPublisher metadata,
            Replication replication,
            StateMachines machines,
            ControlPlane control,
            RequestObserver observer) {
        BrokerSettings settings = context.settings();
        BrokerStorage storage = context.storage();
        BrokerThreads threads = context.threads();
        MonotonicClock clock = context.clock();
        KnownLeaders leaders = control.leaders;
        int brokerId = context.brokerId();

        ClientMemory memory = control.memory;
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
        Interception interception = context.faults().interception(metadata, threads::runUnlessStopped);
        PeerConnections peers = control.peers;
        var visibility = new TopicVisibility(metadata, leaders, threads.control(), clock);
        var groupTopic = new InternalTopic(
                GroupTopic.NAME,
                name -> control.controller.createInternalTopic(
                        name, settings.groupTopicPartitions(), settings.groupTopicReplicationFactor()),
                metadata,
                visibility);
        var partitions = new PartitionRouter(brokerId, leaders, machines.replicas, observer);
        var groups = new GroupRouter(brokerId, groupTopic, leaders, machines.coordinators, threads.calls());
        var groupTypes = new GroupTypes(groups, peers.control, clock);
        var controller = new ControllerRouter(brokerId, machines.controller, leaders, clock);
        var positions = new PartitionPositions(partitions, peers.control, context.wallClock(), clock);
        var producerIds = new CheckedProducerIds(
                new ProducerIdBlocks(control.controller, storage.self()),
                context.identity().clusterId());
        var transactions = TransactionLayer.of(
                context, metadata, machines, control, visibility, partitions, producerIds, access, interception);
        TransactionRegistrar registrar = transactions.registrar();
        var validation = new WriteValidation(
                producerIds, registrar, context.wallClock()::millis, clock, threads.validation(), observer);
        TopicAutoCreation autoCreation = settings.createsTopicsAutomatically()
                ? new TopicAutoCreator(metadata, control.controller::autoCreateTopic, visibility)
                : TopicAutoCreation.DISABLED;
        var propagation = new MetadataPropagation(
                brokerId, metadata, control.session::isAlive, peers.forwarding.groups(), threads.control(), clock);
        var admin = new AdminApi(
                controller,
                metadata,
                partitions,
                visibility,
                propagation,
                machines.topicDefaults,
                replication::batchLimit,
                access);
        var startOffsets = new StartOffsets(partitions, positions, context.wallClock(), clock);
        var queueController = new QueueController(control.controller, machines.controller, clock);
        var queueResolver = new QueueResolver(
                metadata,
                queueController,
                groupTypes,
                startOffsets,
                machines.metadataBarrier,
                propagation,
                threads.control());
        var queuePartitions = new QueuePartitions(metadata, partitions, threads.control(), peers.control);
        var queueAdmin = new QueueAdminApi(
                metadata, queueResolver, queuePartitions, startOffsets, groupTypes, access, quotas, threads.calls());
        var fetch = new FetchApi(
                partitions, clock, threads.responses(), access, quotas, interception, control.fetchSessions);
        var offsets = new OffsetApi(
                groups, machines.topics, positions, registrar, context.wallClock(), clock, access, interception);
        var activity = new ActivityHistory(brokerId, clock);
        var groupApi =
                new GroupApi(groups, machines.topics, offsets, peers.forwarding.groups(), clock, access, interception);
        var classicGroups = new ClassicGroupApi(groups, metadata, clock, access, interception);
        var faults = context.faults().api(brokerId, access);
        var backups = BackupAssembly.of(context, metadata, replication, machines, control, controller, access);
        var deliveryPeers = new DeliveryPeers(peers.forwarding);
        var lastDeliveries = new LastDeliveries(
                brokerId, control.shareSessions, deliveryPeers, clock, threads::scheduleUnlessStopped);
        var delivery = new DeliveryDependencies(
                context.identity(),
                metadata,
                queueResolver,
                partitions,
                leaders::version,
                deliveryPeers,
                quotas,
                clock,
                threads.control(),
                new FairExecutor(threads.responses()),
                new FairExecutor(threads.validation()),
                context.wallClock(),
                group -> ProducePolicy.of(metadata.image(), group, machines.topicDefaults, replication::batchLimit));
        var queues = new QueueApi(delivery, access, interception);
        var deadLetters = new DeadLetterWriter(delivery, memory, access);
        machines.writeDeadLettersWith(deadLetters);
        var api = new BrokerApi(
                context.identity(),
                new ProduceApi(
                        partitions,
                        producerIds,
                        validation,
                        autoCreation,
                        memory.produce(),
                        clock,
                        access,
                        quotas,
                        interception),
                fetch,
                new ShareFetchApi(
                        new ShareFetchApi.Dependencies(
                                metadata,
                                partitions,
                                access,
                                quotas,
                                interception,
                                lastDeliveries,
                                clock,
                                threads.control()),
                        control.shareSessions),
                new SearchApi(metadata, partitions, fetch, access, threads.searches(), clock),
                queues,
                new RedriveApi(delivery, queues, queueAdmin, access),
                new ReplicaSelector(metadata::image, settings.selectsReplicasByRack()),
                groupApi,
                classicGroups,
                new ShareGroupApi(
                        groupApi,
                        groups,
                        metadata,
                        (request, group, topic) ->
                                queueResolver.resolve(request, group, topic, QueueStart.QUEUE_START_UNSPECIFIED),
                        threads::scheduleUnlessStopped,
                        clock,
                        access),
                offsets,
                transactions.api(),
                transactions.producers(),
                new MetadataApi(metadata, leaders, control.session::isAlive, autoCreation, access, interception),
                admin,
                queueAdmin,
                new ConfigApi(
                        controller, metadata, propagation, machines.topicDefaults, settings.config(), brokerId, access),
                new ElectionApi(
                        controller,
                        leaders,
                        visibility,
                        admin,
                        peers.forwarding.groups(),
                        threads.calls(),
                        clock,
                        access),
                new QuorumApi(
                        controller,
                        control.controller::readMetadataVersion,
                        replication.host,
                        BrokerSettings.TICK_MS,
                        context.wallClock(),
                        access),
                new HistoryApi(
                        brokerId,
                        settings.httpListener().isPresent() ? activity : null,
                        replication.elections,
                        metadata,
                        peers.forwarding.groups(),
                        threads.calls(),
                        context.wallClock(),
                        access),
                new ClusterApi(
                        context.identity(),
                        faults.isEnabled(),
                        control.health,
                        replication.host,
                        machines.replicas,
                        List.of(machines.coordinators, machines.transactions),
                        storage.logs(),
                        context.dependencies().files(),
                        threads.calls(),
                        access),
                new MembershipApi(controller, control.health, threads.control(), threads.calls(), access),
                backups.api(),
                faults,
                new GroupFaultApi(faults::authorize, groups, classicGroups, clock),
                new SecurityApi(
                        controller, propagation, access, context.dependencies().ids(), threads.calls()),
                access,
                new Relay(peers.relay, memory),
                new MaintenanceApi(controller, control.recovery, leaders, access));
        groupTypes.serve(peers.handlers);
        positions.serve(peers.handlers);
        api.relay().serve(peers.handlers, api);
        queueController.serve(peers.handlers);
        queuePartitions.serve(peers.handlers);
        deliveryPeers.serve(peers.handlers, queues, api.shareFetch(), deadLetters);
        return new ApplicationLayer(api, memory, positions, activity, transactions, backups, observer);
    }
}
