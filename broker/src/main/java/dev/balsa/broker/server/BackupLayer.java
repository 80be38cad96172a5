package dev.balsa.broker.server;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.admin.BackupApi;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.backup.BackupDependencies;
import dev.balsa.broker.backup.BackupParticipant;
import dev.balsa.broker.backup.BackupRequests;
import dev.balsa.broker.backup.BackupScheduler;
import dev.balsa.broker.backup.ControlThread;
import dev.balsa.broker.backup.GarbageCollector;
import dev.balsa.broker.backup.JobRunner;
import dev.balsa.broker.backup.JobSupervisor;
import dev.balsa.broker.backup.Restores;
import dev.balsa.broker.backup.RunningJob;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.partition.backup.PartitionCaptures;
import dev.balsa.broker.peer.BackupClient;
import dev.balsa.broker.peer.BackupPeerService;
import dev.balsa.broker.peer.LogStartService;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import io.grpc.BindableService;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Connects backups and restores with this broker's replicas, its controller and the other brokers. */
record BackupLayer(
        BackupApi api,
        List<BindableService> peerServices,
        BackupParticipant participant,
        JobSupervisor jobs,
        BackupScheduler scheduler,
        GarbageCollector collector) {
    static BackupLayer of(
            BrokerContext context,
            MetadataSource metadata,
            StateMachines machines,
            ControlPlane control,
            ControllerRouter controller,
            AccessControl access) {
        ControlThread thread = context.threads()::scheduleUnlessStopped;
        var captures = new PartitionCaptures(
                machines.replicas, context.objects(), context.storage().logs().scheduler(), thread::schedule);
        var sources = new BackupParticipant.Sources(
                machines.replicas, captures, machines.coordinators, machines.transactions);
        BackupParticipant participant = context.resources()
                .add("backup captures", new BackupParticipant(sources, context.objects(), thread, context.clock()));
        var dependencies = new BackupDependencies(
                machines.controller,
                metadata,
                control.leaders,
                new BackupClient(context.brokerId(), participant, control.peerChannels),
                context.objects(),
                context.settings().config(),
                thread,
                context.clock(),
                context.clusterClock(),
                context.dependencies().ids());
        Restores restores = new Restores() {
            @Override
            public CompletableFuture<ControllerCommand> prepare(StoredBackupJob job, MetadataImage image) {
                return Futures.failed(Failures.invalid("this version cannot restore backups"));
            }

            @Override
            public JobRunner runner(RunningJob job) {
                return () -> job.fail("this version cannot restore backups");
            }
        };
        var logStarts = new LogStartService(context.identity(), machines.replicas, control.peerChannels);
        var jobs = new JobSupervisor(dependencies, restores::runner);
        return new BackupLayer(
                new BackupApi(new BackupRequests(dependencies, controller, jobs, restores), access),
                List.of(logStarts, new BackupPeerService(context.identity(), participant)),
                participant,
                jobs,
                new BackupScheduler(dependencies),
                new GarbageCollector(dependencies, logStarts));
    }

    /** Control thread only. */
    void tick() {
        participant.tick();
        jobs.tick();
        scheduler.tick();
        collector.tick();
    }
}
