package dev.balsa.broker.server;

import dev.balsa.broker.api.produce.CheckedProducerIds;
import dev.balsa.broker.cluster.health.CompactionHealth;
import dev.balsa.broker.cluster.health.DivergenceHealth;
import dev.balsa.broker.cluster.health.HaltHealth;
import dev.balsa.broker.cluster.health.RetentionHealth;
import dev.balsa.broker.cluster.replica.HaltRecovery;
import dev.balsa.broker.cluster.replica.LifecycleDependencies;
import dev.balsa.broker.cluster.replica.ReplicaLifecycle;
import dev.balsa.broker.cluster.session.MetadataBarrier;
import dev.balsa.broker.config.ControllerVoter;
import dev.balsa.broker.controller.BrokerLiveness;
import dev.balsa.broker.controller.ControllerSettings;
import dev.balsa.broker.controller.MetadataDependencies;
import dev.balsa.broker.controller.MetadataGroup;
import dev.balsa.broker.coordinator.Coordinator;
import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.coordinator.group.decide.GroupSettings;
import dev.balsa.broker.coordinator.group.host.CoordinatorDependencies;
import dev.balsa.broker.coordinator.group.host.Coordinators;
import dev.balsa.broker.coordinator.group.host.KnownTopics;
import dev.balsa.broker.coordinator.group.host.StoredGroups;
import dev.balsa.broker.coordinator.transaction.MarkerSender;
import dev.balsa.broker.coordinator.transaction.StoredTransactions;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.broker.coordinator.transaction.TransactionDependencies;
import dev.balsa.broker.coordinator.transaction.TransactionSettings;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.http.metrics.CleanerMetrics;
import dev.balsa.broker.http.metrics.ExpiryMetrics;
import dev.balsa.broker.http.metrics.HaltMetrics;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.MetadataPublisher;
import dev.balsa.broker.metadata.TopicDefaultsCache;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.partition.PartitionDependencies;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.compaction.LogCleaner;
import dev.balsa.broker.partition.fetch.ReadPools;
import dev.balsa.broker.partition.produce.PartitionBudgets;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.broker.partition.state.ProducerExpiry;
import dev.balsa.broker.partition.state.StoredPartitionStates;
import dev.balsa.broker.replication.ControllerLink;
import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.broker.replication.reassignment.ControllerVoters;
import dev.balsa.broker.replication.reassignment.ReassignmentReporter;
import dev.balsa.broker.replication.reassignment.Successors;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.broker.replication.statemachine.RecordEntryFactory;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.SpacePriority;
import dev.balsa.log.entry.SendfileReads;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.runtime.MultiRaftHost;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;

/** Starts and owns everything that runs on Raft groups: partitions, coordinators and the controller. */
final class StateMachines {
    final Successors successors = new Successors();
    final MetadataBarrier metadataBarrier;
    final TopicDefaultsCache topicDefaults;

    final StoredPartitionStates partitionStates;
    final Replicas replicas;
    final ProducerExpiry producerExpiry;
    final LogCleaner cleaner;
    final KnownTopics topics;
    final Coordinators coordinators;
    final TransactionCoordinators transactions;
    final BrokerLiveness liveness;
    final MetadataGroup controller;
    final HaltRecovery halts;
    private final BrokerContext context;
    private final BrokerSettings settings;
    private final BrokerStorage storage;
    private final MetadataPublisher metadata;
    private final RetentionDependencies retention;
    private final LeadershipTable leaderships;
    private final ReassignmentReporter reassignments;
    private final ReplicaLifecycle lifecycle;
    private final PartitionBudgets budgets;
    private final HeapMeter meter;

    /** Replicas start before the connections to other brokers exist. Until then markers fail, and are retried. */
    private volatile MarkerSender markers = deliveries ->
            Collections.nCopies(deliveries.size(), Futures.failed(ErrorReason.NO_LEADER, "the broker is starting"));

    private volatile boolean caughtUp;

    StateMachines(BrokerContext context, MetadataPublisher metadata, Replication replication, Features features)
            throws IOException {
        this.context = context;
        this.metadata = metadata;
        settings = context.settings();
        storage = context.storage();
        ControllerSettings controllerSettings = settings.controller(
                context.dependencies().ids(),
                !context.objects().url().isEmpty(),
                context.dependencies().platform().featureLevels());
        leaderships = replication.leaderships;
        metadataBarrier = new MetadataBarrier(metadata, context.clock(), context.threads()::scheduleUnlessStopped);
        topicDefaults = settings.topicDefaults(context.brokerId());

        retention = settings.retention(
                context.clusterClock(), metadata, topicDefaults, metadataBarrier, context.branches());
        partitionStates = new StoredPartitionStates(
                storage.state(), storage.snapshots(), context.threads().state(), context.fatal());
        reassignments = new ReassignmentReporter(metadata, settings.leaderBalancingDelay(), successors);
        cleaner = startCleaner();
        HeapBudget heap = context.heap();
        meter = new HeapMeter(heap, storage.logs());
        long diskBytes = context.dependencies()
                .files()
                .totalBytes(storage.logs().directories().getFirst().directory());
        budgets = settings.partitionBudgets(heap, diskBytes);
        replicas = new Replicas(replication.host, partitionDependencies(replication, features), budgets);
        producerExpiry = new ProducerExpiry(
                replicas::producerStates,
                budgets.producers(),
                settings.partition().producerExpiryMs(),
                context.clusterClock(),
                context.clock(),
                context.threads()::readStateUnlessStopped);
        topics = new KnownTopics(storage.loaded());
        coordinators = new Coordinators(replication.host, coordinatorDependencies(settings.groups(heap, diskBytes)));
        transactions = new TransactionCoordinators(
                replication.host, transactionDependencies(settings.transactions(heap, diskBytes)));
        liveness = new BrokerLiveness(context.clock(), settings.sessionTimeout().toNanos(), this::capacity);
        LifecycleDependencies ofLifecycle = lifecycleDependencies();
        lifecycle = context.resources()
                .add("replica lifecycle", new ReplicaLifecycle(ofLifecycle, features.attach(ofLifecycle)));
        halts = lifecycle.halts();
        replication.host.addHaltListener(halts::onHalted);

        // The controller starts last, so that no listener misses a metadata change.
        metadata.listen(topics);
        metadata.listen(lifecycle);
        metadata.listen(replication::onMetadataChange);
        lifecycle.startExisting(storage.loaded());
        controller = startController(replication.host, controllerSettings);
        registerMonitors(context.monitors());
    }

    /** Reports completed reassignments and retries pending replica changes. Control thread only. */
    void tick(ControllerLink link, boolean metadataCaughtUp) {
        reassignments.report(link);
        controller.advanceMoves(context.clock().nanos());
        caughtUp = metadataCaughtUp;
        lifecycle.retry();
        measureHeap();
    }

    private void measureHeap() {
        meter.measureMetadata(metadata.image());
        meter.measureLogs();
        meter.measureProducers(budgets.producers());
        long cachedBytes = budgets.producers().cachedBytes()
                + meter.measureCoordinators(
                        coordinators, settings.groupTopicPartitions(), HeapUse.GROUPS, HeapMeter.Cached.GROUPS)
                + meter.measureCoordinators(
                        transactions,
                        settings.transactionTopicPartitions(),
                        HeapUse.TRANSACTIONS,
                        HeapMeter.Cached.TRANSACTIONS);
        context.heap().account(HeapUse.STATE_CACHE).set(cachedBytes);
    }

    /** Thread-safe. */
    BrokerCapacity capacity() {
        return settings.capacity(context.heap());
    }

    /** The voters of the metadata group, as the local replica knows them. Thread-safe. */
    List<ReplicaId> controllerVoters() {
        return controller.status().configuration().voters();
    }

    /**
     * Whether the Raft group has a coordinator replica here that executes no requests. Runs on the group's event loop.
     */
    boolean isInactiveCoordinator(RaftGroupId group) {
        Coordinator coordinator = coordinators.find(group);
        if (coordinator == null) {
            coordinator = transactions.find(group);
        }
        return coordinator != null && !coordinator.isServing();
    }

    private void registerMonitors(Monitors monitors) {
        HeapBudget heap = context.heap();
        monitors.limits.addAll(List.of(
                budgets.producers()::limits,
                () -> List.of(budgets.aborted().limit(), heap.usage()),
                () -> coordinators.limits(settings.groupTopicPartitions(), heap.account(HeapUse.GROUPS)),
                () ->
                        transactions
                                .limits(settings.transactionTopicPartitions(), heap.account(HeapUse.TRANSACTIONS))
                                .stream()
                                .map(budgets.aborted()::withOpenRejections)
                                .toList(),
                () -> controller.limits(meter.hostedReplicas(), capacity(), heap.account(HeapUse.METADATA))));
        var expiry = new RetentionHealth(context.clusterClock(), metadataBarrier);
        monitors.healthChecks.add(expiry);
        monitors.healthChecks.add(new CompactionHealth(cleaner));
        monitors.healthChecks.add(new HaltHealth(halts));
        monitors.healthChecks.add(new DivergenceHealth(halts.diverged()::reports));
        monitors.metrics.addAll(
                List.of(new ExpiryMetrics(expiry), new CleanerMetrics(cleaner), new HaltMetrics(halts)));
    }

    void sendMarkersWith(MarkerSender sender) {
        markers = sender;
    }

    ControllerVoters targetControllers() {
        return new ControllerVoters(
                storage.controllers().stream().map(ControllerVoter::replicaId).toList(), metadata, successors);
    }

    private ReadPools readPools() {
        BrokerThreads threads = context.threads();
        var sendfile = new SendfileReads(context.clock(), threads.coldReads(), threads::scheduleUnlessStopped);
        context.resources().onClose("sendfile reads", sendfile);
        context.monitors().metrics.add(samples -> {
            samples.add(Metric.FETCH_SENDFILE_BYTES, (double) sendfile.sentBytes());
            samples.add(Metric.FETCH_SENDFILE_EXPIRED_BYTES, (double) sendfile.copiedBytes());
            samples.add(Metric.FETCH_SENDFILE_OPEN_FILES, sendfile.openCount());
        });
        return new ReadPools(threads.coldReads(), threads.backlogReads(), sendfile);
    }

    private PartitionDependencies partitionDependencies(Replication replication, Features features) {
        return new PartitionDependencies(
                context.clock(),
                partitionStates,
                leaderships::observe,
                readPools(),
                reassignments::of,
                group -> ProducePolicy.of(metadata.image(), group, topicDefaults, replication::batchLimit),
                retention,
                cleaner,
                features.ofPartitions(),
                context.branches());
    }

    private LogCleaner startCleaner() {
        BrokerPlatform platform = context.dependencies().platform();
        ScheduledExecutorService thread = platform.timer("balsa-cleaner");
        context.resources().awaitOnClose("log cleaner thread", BrokerThreads.stop(thread));
        return context.resources()
                .add(
                        "log cleaner",
                        new LogCleaner(
                                settings.cleaner(context.heap()),
                                thread,
                                storage.logs().scheduler(),
                                context.clock(),
                                context.clusterClock(),
                                context.dependencies().seeds(),
                                context.fatal()));
    }

    private CoordinatorDependencies coordinatorDependencies(GroupSettings limits) {
        return new CoordinatorDependencies(
                limits,
                topics,
                group -> new StoredGroups(storage.state(), storage.snapshots(), group, limits.cacheBytes()),
                context.threads().state(),
                context.stampClock(),
                context.clock(),
                leaderships::observe,
                reassignments::of,
                retention,
                context.fatal(),
                context.branches());
    }

    private TransactionDependencies transactionDependencies(TransactionSettings limits) {
        return new TransactionDependencies(
                limits,
                producerId -> CheckedProducerIds.predatesRecovery(producerId, metadata.image()),
                deliveries -> markers.send(deliveries),
                group -> new StoredTransactions(storage.state(), storage.snapshots(), group, limits.cacheBytes()),
                context.threads().state(),
                context.stampClock(),
                context.clock(),
                leaderships::observe,
                reassignments::of,
                retention,
                context.fatal(),
                context.branches());
    }

    private LifecycleDependencies lifecycleDependencies() {
        return new LifecycleDependencies(
                storage.self(),
                storage.logs(),
                replicas,
                Map.of(GroupTopic.NAME, coordinators, TransactionCoordinators.TOPIC, transactions),
                storage.images(),
                partitionStates,
                settings.partition(),
                settings.raft(),
                context.clock(),
                context.dependencies().seeds(),
                context.threads().replicas(),
                () -> caughtUp,
                storage.state()::flush,
                () -> storage.logs().failure() != null || storage.stateFailure() != null,
                context.fatal());
    }

    private MetadataGroup startController(MultiRaftHost host, ControllerSettings controllerSettings) {
        MetadataDependencies dependencies = new MetadataDependencies(
                controllerSettings,
                context.initialControllerIds(),
                storage.images(),
                metadata,
                liveness,
                context.dependencies().ids(),
                context.stampClock(),
                this::onControllerStatus,
                targetControllers(),
                retention,
                context.threads().state(),
                context.fatal());
        PartitionLog log = (PartitionLog) storage.metadataLog();
        log.setSpacePriority(SpacePriority.ESSENTIAL);
        MetadataGroup[] started = new MetadataGroup[1];
        host.start(
                log,
                settings.metadataRaft(storage.controllerIndex()),
                new RecordEntryFactory(context.stampClock()),
                storage.images().attach(log),
                group -> {
                    started[0] = new MetadataGroup(group, dependencies);
                    return started[0].listener();
                });
        return Objects.requireNonNull(started[0], "the host creates the listener before start returns");
    }

    private void onControllerStatus(RaftStatus status) {
        ReplicaId leader = status.leader();
        leaderships.observe(
                RaftGroupId.METADATA,
                status.term(),
                leader == null ? Leadership.UNKNOWN : leader.brokerId(),
                status.campaignReason());
    }
}
