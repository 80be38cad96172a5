package dev.balsa.broker.backup;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.routing.LeaderLookup;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.controller.CommandReply;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.Controller;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.grpc.GrpcPeerCalls;
import dev.balsa.broker.grpc.PeerServices;
import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStorage.Pool;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.AdvanceCutRequest;
import dev.balsa.proto.internal.v1.AdvanceCutResponse;
import dev.balsa.proto.internal.v1.BackupPeerServiceGrpc;
import dev.balsa.proto.internal.v1.CaptureToUpload;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.UploadCapturesRequest;
import dev.balsa.proto.internal.v1.UploadCapturesResponse;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.liveness.Route;
import dev.balsa.testing.MemoryObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The controller's side of backups in simulated time, with one scripted broker that leads everything. */
final class ScriptedBackupCluster implements Controller, LeaderLookup, ObjectStorage {
    private static final long TICK_MS = 50;

    final MemoryObjectStore store = new MemoryObjectStore();

    /** Such as {@code CAPTURE orders}. */
    final List<String> steps = new ArrayList<>();

    final BackupDependencies broker;
    Predicate<String> rejects = _ -> false;
    MetadataImage image = MetadataImage.EMPTY;
    int term = 1;
    long clockOffsetMs = 1_700_000_000_000L;

    private final NavigableMap<Long, List<Runnable>> timers = new TreeMap<>();
    private final NavigableMap<Long, String> topicOfGroup = new TreeMap<>();
    private final JobSupervisor jobs;
    private final BackupScheduler scheduler;
    private long nanos;
    private long nextId;

    ScriptedBackupCluster() throws ConfigException {
        ControlThread thread = (task, delayNanos) -> timers.computeIfAbsent(nanos + delayNanos, _ -> new ArrayList<>())
                .add(task);
        var handlers = new PeerServices(new BrokerIdentity("cluster", 1));
        handlers.add(BackupPeerServiceGrpc.getAdvanceCutMethod(), (_, request) -> advance(request));
        handlers.add(BackupPeerServiceGrpc.getUploadCapturesMethod(), (_, request) -> upload(request));
        broker = new BackupDependencies(
                this,
                () -> image,
                this,
                new BackupPeers(new GrpcPeerCalls(handlers, _ -> null)),
                NoStorePeers.create(),
                this,
                new ConfigReader(BrokerSettings.OPTIONS).read(),
                thread,
                () -> nanos,
                () -> ClusterTime.of(clockOffsetMs + TimeUnit.NANOSECONDS.toMillis(nanos)),
                () -> new UUID(0, ++nextId));
        jobs = new JobSupervisor(broker, job -> () -> job.fail("unexpected restore"));
        scheduler = new BackupScheduler(broker, () -> true);
        apply(MetadataRecords.featureLevelRaised(FeatureLevel.LATEST));
    }

    void apply(MetadataRecord record) {
        image = new ImageBuilder(image)
                .version(image.version() + 1)
                .apply(record)
                .image();
    }

    void createTopics(String... names) {
        for (String name : names) {
            UUID id = broker.ids().get();
            topicOfGroup.put(image.nextGroupId(), name);
            apply(MetadataRecords.topicCreated(name, id, 1, new TreeMap<>()));
            apply(MetadataRecords.partitionCreated(
                    id, new PartitionImage(0, new RaftGroupId(image.nextGroupId()), List.of(new ReplicaId(1, id)))));
        }
    }

    void recreateTopic(String name) {
        apply(MetadataRecords.topicDeleted(
                Objects.requireNonNull(image.topic(name)).id()));
        createTopics(name);
    }

    /** Returns the backup id. */
    String startBackup() throws FailureException {
        BackupJob job = BackupChanges.newJob(broker, "");
        apply(MetadataRecords.backupsChanged(BackupChanges.start(image, job, false, false)));
        return job.getBackupId();
    }

    BackupJob newestJob() {
        return jobs.withProgress(image.backups().jobs().getFirst().getJob());
    }

    void runSeconds(int seconds) {
        for (long ms = 0; ms < TimeUnit.SECONDS.toMillis(seconds); ms += TICK_MS) {
            nanos += TimeUnit.MILLISECONDS.toNanos(TICK_MS);
            jobs.tick();
            scheduler.tick();
            while (!timers.isEmpty() && timers.firstKey() <= nanos) {
                timers.pollFirstEntry().getValue().forEach(Runnable::run);
            }
        }
    }

    @Override
    public CompletableFuture<CommandReply> submit(ControllerCommand command, long deadlineNanos) {
        return Futures.of(() -> {
            execute(command);
            return new CommandReply(new CommandResult.ClusterChanged(), image.version());
        });
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> submit(Pool pool, Task<T> task) {
        try {
            return CompletableFuture.completedFuture(task.run(store));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void execute(ControllerCommand command) throws FailureException {
        if (command instanceof ControllerCommand.Conditional conditional) {
            conditional.condition().check(image);
            execute(conditional.command());
            return;
        }
        var backups = (ControllerCommand.ChangeBackups) command;
        for (ControllerCommand other : backups.before()) {
            execute(other);
        }
        apply(MetadataRecords.backupsChanged(backups.change().apply(image)));
    }

    @Override
    public CompletableFuture<MetadataImage> read(long deadlineNanos) {
        return CompletableFuture.completedFuture(image);
    }

    @Override
    public int leadingTerm() {
        return term;
    }

    @Override
    public Route find(PartitionId partition) {
        return new Route.Known(RaftGroupId.METADATA, new LeaderAndEpoch(1, 1));
    }

    private CompletableFuture<AdvanceCutResponse> advance(AdvanceCutRequest request) {
        String step = request.getStep().name().substring("CUT_STEP_".length());
        if (request.getGroupIdsCount() == 0) {
            steps.add(step);
        }
        var response = AdvanceCutResponse.newBuilder();
        for (long group : request.getGroupIdsList()) {
            var result = response.addResultsBuilder();
            result.setHasQueues(step.equals("CHECK") && "jobs".equals(topicOfGroup.get(group)));
            perform(step, group).ifPresent(result::setError);
        }
        return CompletableFuture.completedFuture(response.build());
    }

    private CompletableFuture<UploadCapturesResponse> upload(UploadCapturesRequest request) {
        var response = UploadCapturesResponse.newBuilder();
        for (CaptureToUpload capture : request.getCapturesList()) {
            var result = response.addResultsBuilder().setGroupId(capture.getGroupId());
            perform("UPLOAD", capture.getGroupId()).ifPresent(result::setError);
            String key = keys().backupData(request.getBackupId()) + capture.getGroupId() + ".partition";
            result.getPartitionBuilder()
                    .setDescription(assertDoesNotThrow(() -> StoredObjects.write(store, key, new byte[0])));
        }
        return CompletableFuture.completedFuture(response.build());
    }

    private Optional<PartitionError> perform(String step, long group) {
        steps.add(step + " " + topicOfGroup.get(group));
        return rejects.test(steps.getLast()) || image.partition(new RaftGroupId(group)) == null
                ? Optional.of(CommonMessages.toPartitionError(Failure.of(ErrorReason.LEADERSHIP_LOST, "scripted")))
                : Optional.empty();
    }

    @Override
    public String url() {
        return "memory:";
    }

    @Override
    public ObjectKeys keys() {
        return new ObjectKeys("cluster");
    }
}
