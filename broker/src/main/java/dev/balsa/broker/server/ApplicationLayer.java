package dev.balsa.broker.server;

import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.access.SecurityHealth;
import dev.balsa.broker.api.admin.ActivityHistory;
import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.api.admin.ClientsApi;
import dev.balsa.broker.api.admin.ClusterApi;
import dev.balsa.broker.api.admin.ConfigApi;
import dev.balsa.broker.api.admin.DisconnectApi;
import dev.balsa.broker.api.admin.ElectionApi;
import dev.balsa.broker.api.admin.HistoryApi;
import dev.balsa.broker.api.admin.MaintenanceApi;
import dev.balsa.broker.api.admin.MembershipApi;
import dev.balsa.broker.api.admin.MetadataApi;
import dev.balsa.broker.api.admin.MetadataPacer;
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
import dev.balsa.broker.api.produce.Admission;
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
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.frontend.Relay;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.metadata.TransactionRegistrar;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.security.BrokerSecurity;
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

        RequestObserver observer) {
    static ApplicationLayer of(
            BrokerContext context,
            BrokerSecurity security,
            MetadataPublisher metadata,
            Replication replication,
            StateMachines machines,
            ControlPlane control,
            Features features,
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
        monitorSecurity(context, security, access);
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
        var controller = new ControllerRouter(brokerId, machines.controller, leaders, access, clock);
        var positions = new PartitionPositions(partitions, peers.control, context.wallClock(), clock);
        var producerIds = new CheckedProducerIds(
                new ProducerIdBlocks(control.controller, storage.self()),
                context.identity().clusterId());
        var transactions = TransactionLayer.of(
                context, metadata, machines, control, visibility, partitions, producerIds, access, interception);
        TransactionRegistrar registrar = transactions.registrar();
        var validation = new WriteValidation(
                producerIds, registrar, context.wallClock()::millis, clock, threads.validation(), observer);
        var admission = new Admission(replication.host.loopExecutors(), replication.host::loopNumber, clock);
        context.monitors().metrics.add(admission);
        context.monitors().overloadSignals.add(admission::isDelaying);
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
        var fetch = new FetchApi(
                partitions, clock, threads.responses(), access, quotas, interception, control.fetchSessions);
        context.monitors().limits.add(fetch::limits);
        var offsets = new OffsetApi(
                groups, machines.topics, positions, registrar, context.wallClock(), clock, access, interception);
        var activity = new ActivityHistory(brokerId, clock);
        var groupApi =
                new GroupApi(groups, machines.topics, offsets, peers.forwarding.groups(), clock, access, interception);
        var classicGroups = new ClassicGroupApi(groups, metadata, clock, access, interception);
        var faults = context.faults().api(brokerId, access);
        var core = new CoreServices(
                replication,
                machines,
                control,
                access,
                quotas,
                interception,
                controller,
                partitions,
                positions,
                groupTypes,
                propagation);
        QueueAssembly.Apis queues = features.queues().serve(core);
        var api = new BrokerApi(
                context.identity(),
                new ProduceApi(
                        partitions,
                        producerIds,
                        validation,
                        admission,
                        autoCreation,
                        memory.produce(),
                        clock,
                        access,
                        quotas,
                        interception),
                fetch,
                queues.shareFetch(),
                new SearchApi(metadata, partitions, fetch, access, threads.searches(), clock),
                queues.delivery(),
                queues.redrive(),
                new ReplicaSelector(metadata::image, settings.selectsReplicasByRack()),
                groupApi,
                classicGroups,
                new ShareGroupApi(
                        groupApi,
                        groups,
                        metadata,
                        (request, group, topic) ->
                                queues.resolver().resolve(request, group, topic, QueueStart.QUEUE_START_UNSPECIFIED),
                        threads::scheduleUnlessStopped,
                        clock,
                        access),
                offsets,
                transactions.api(),
                transactions.producers(),
                new MetadataApi(
                        metadata,
                        leaders,
                        control.session::isAlive,
                        autoCreation,
                        access,
                        interception,
                        new MetadataPacer(
                                replication.host::probeLoops,
                                threads::runUnlessStopped,
                                threads::scheduleUnlessStopped,
                                clock)),
                admin,
                queues.admin(),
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
                features.backups().serve(core),
                features.mirrors().serve(core, groups, queues.admin()::describe),
                faults,
                new GroupFaultApi(faults::authorize, groups, classicGroups, clock),
                new SecurityApi(
                        controller,
                        propagation,
                        access,
                        settings.security().certificateNames(),
                        context.dependencies().ids(),
                        threads.calls()),
                new ClientsApi(
                        brokerId, security.clients(), metadata, peers.forwarding.groups(), threads.calls(), access),
                new DisconnectApi(
                        brokerId,
                        control.connections,
                        control.http,
                        memory.evictor(),
                        metadata,
                        peers.forwarding.groups(),
                        access),
                access,
                new Relay(peers.relay, memory),
                new MaintenanceApi(controller, control.recovery, access));
        groupTypes.serve(peers.handlers);
        positions.serve(peers.handlers);
        api.relay().serve(peers.handlers, api);
        return new ApplicationLayer(api, memory, positions, activity, transactions, observer);
    }

    private static void monitorSecurity(BrokerContext context, BrokerSecurity security, AccessControl access) {
        BrokerSettings settings = context.settings();
        context.monitors()
                .healthChecks
                .add(new SecurityHealth(settings.security(), access.settings(), security::tlsStatus));
        context.monitors().metrics.add(samples -> {
            samples.add(Metric.ACL_DENIALS, (double) access.audit().denials());
            for (ListenerConfig listener : settings.listeners()) {
                int connections = security.listener(listener.name()).clients().connections();
                samples.add(Metric.LISTENER_CONNECTIONS, connections, listener.name());
            }
        });
    }
}
