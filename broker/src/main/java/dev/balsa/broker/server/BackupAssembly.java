package dev.balsa.broker.server;

import dev.balsa.broker.backup.BackupApi;
import dev.balsa.broker.backup.BackupDependencies;
import dev.balsa.broker.backup.BackupHealth;
import dev.balsa.broker.backup.BackupKeys;
import dev.balsa.broker.backup.BackupMetrics;
import dev.balsa.broker.backup.BackupParticipant;
import dev.balsa.broker.backup.BackupPeers;
import dev.balsa.broker.backup.BackupRequests;
import dev.balsa.broker.backup.BackupScheduler;
import dev.balsa.broker.backup.ControlThread;
import dev.balsa.broker.backup.GarbageCollector;
import dev.balsa.broker.backup.JobSupervisor;
import dev.balsa.broker.backup.OrphanedObjects;
import dev.balsa.broker.backup.Restores;
import dev.balsa.broker.backup.StoreAgent;
import dev.balsa.broker.backup.StoreMaintenanceHealth;
import dev.balsa.broker.backup.StorePeers;
import dev.balsa.broker.backup.StoreScrubber;
import dev.balsa.broker.backup.Suspects;
import dev.balsa.broker.backup.partition.PartitionCaptures;
import dev.balsa.broker.backup.partition.RestoreProgress;
import dev.balsa.broker.backup.partition.RestoreQueue;
import dev.balsa.broker.backup.restore.BackupRestorer;
import dev.balsa.broker.backup.restore.RestoreAgent;
import dev.balsa.broker.backup.restore.RestoreDependencies;
import dev.balsa.broker.backup.restore.RestorePeers;
import dev.balsa.broker.cluster.replica.LifecycleDependencies;
import dev.balsa.broker.cluster.replica.ReplicaInitializer;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.DeclaredOption;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.objectstore.SharedObjectStorage;
import dev.balsa.broker.objectstore.StoreWitnesses;
import dev.balsa.broker.tiering.TieringHealth;
import dev.balsa.raft.RaftGroupId;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** Connects backups and restores with this broker's replicas, its controller and the other brokers. */
final class BackupAssembly {
    static final List<DeclaredOption> OPTIONS = BackupKeys.ALL;

    private final BrokerContext context;
    private final MetadataSource metadata;
    private Supplier<List<RestoreProgress>> restoring = List::of;
    private List<Runnable> periodicTasks = List.of();

    BackupAssembly(BrokerContext context, MetadataSource metadata) {
        this.context = context;
        this.metadata = metadata;
    }

    /** Returns what builds the replicas of a restore before they start. */
    ReplicaInitializer attach(LifecycleDependencies lifecycle) {
        var queue = new RestoreQueue(
                lifecycle, metadata::image, context.objects(), context.heap().fit(RestoreQueue.MAX_BUFFERED_BYTES));
        restoring = queue::progress;
        return queue;
    }

    /** Creates the API and the jobs, and serves the calls of other brokers. Call it before the first {@link #tick}. */
    BackupApi serve(CoreServices core) {
        StateMachines machines = core.machines();
        ControlPlane control = core.control();
        ControlThread thread = context.threads()::scheduleUnlessStopped;
        var captures = new PartitionCaptures(
                machines.replicas, context.objects(), context.storage().logs().scheduler(), thread::schedule, (int)
                        context.heap().fit(PartitionCaptures.CHUNK_BYTES));
        var sources = new BackupParticipant.Sources(
                machines.replicas, captures, machines.coordinators, machines.transactions);
        BackupParticipant participant = context.resources()
                .add("backup captures", new BackupParticipant(sources, context.objects(), thread, context.clock()));
        var storeAgent = new StoreAgent(
                context.objects(),
                machines.replicas,
                context.storage().logs(),
                machines.controller,
                thread,
                context.clock());
        var storePeers = new StorePeers(
                control.peers.control,
                Duration.ofMillis(context.settings().config().get(BrokerKeys.OBJECT_STORE_TIMEOUT_MS)),
                id -> id != context.brokerId() && control.isConfirmedDead(id),
                () -> control.leaders.leader(RaftGroupId.METADATA).leaderId());
        var dependencies = new BackupDependencies(
                machines.controller,
                metadata,
                control.leaders,
                new BackupPeers(control.peers.control),
                storePeers,
                context.objects(),
                context.settings().config(),
                thread,
                context.clock(),
                context.clusterClock(),
                context.dependencies().ids());
        var collector = new GarbageCollector(dependencies, storePeers::logStarts);
        var suspects = new Suspects(dependencies);
        var scrubber = new StoreScrubber(dependencies, suspects);
        var orphans = new OrphanedObjects(dependencies);
        Monitors monitors = context.monitors();
        monitors.healthChecks.add(new BackupHealth(context.clusterClock()));
        monitors.storeUsers.add(new StoreMaintenanceHealth(dependencies, collector, scrubber, orphans));
        monitors.metrics.add(new BackupMetrics(dependencies, new TieringHealth(metadata, machines.replicas)));
        if (context.objects() instanceof SharedObjectStorage shared) {
            shared.connect(new StoreWitnesses(storePeers::isDead, storePeers::find, suspects::add));
        }
        var agent = new RestoreAgent(
                metadata,
                machines.replicas,
                restoring,
                machines.coordinators,
                machines.transactions,
                context.storage().logs().directories(),
                context.clock());
        Restores restores = restorer(core.replication(), control, agent, thread);
        var jobs = new JobSupervisor(dependencies, restores::runner);
        BackupPeers.serve(control.peers.handlers, participant);
        StorePeers.serve(control.peers.handlers, storeAgent);
        RestorePeers.serve(control.peers.handlers, agent);
        var scheduler = new BackupScheduler(dependencies, collector::mayDelete);
        periodicTasks =
                List.of(participant::tick, jobs::tick, scheduler::tick, collector::tick, scrubber::tick, orphans::tick);
        return new BackupApi(
                new BackupRequests(dependencies, core.controller(), jobs, restores, scrubber, suspects, orphans),
                core.access());
    }

    private Restores restorer(Replication replication, ControlPlane control, RestoreAgent agent, ControlThread thread) {
        BrokerSettings settings = context.settings();
        int factor = settings.groupTopicReplicationFactor();
        return new BackupRestorer(new RestoreDependencies(
                context.objects(),
                agent.metadata(),
                control.leaders,
                control.session::isAlive,
                replication::batchLimit,
                new RestorePeers(control.peers.control),
                new ControllerCommand.CreateInternalTopic(GroupTopic.NAME, settings.groupTopicPartitions(), factor),
                new ControllerCommand.CreateInternalTopic(
                        TransactionCoordinators.TOPIC, settings.transactionTopicPartitions(), factor),
                settings.authorization().isEnabled(),
                settings.config().catalog(),
                context.dependencies().ids(),
                thread));
    }

    /** Control thread only. */
    void tick() {
        periodicTasks.forEach(Runnable::run);
    }
}
