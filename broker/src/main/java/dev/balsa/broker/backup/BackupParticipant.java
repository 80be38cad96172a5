package dev.balsa.broker.backup;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.backup.partition.PartitionCaptures;
import dev.balsa.broker.coordinator.Coordinator;
import dev.balsa.broker.coordinator.CoordinatorCapture;
import dev.balsa.broker.coordinator.group.host.Coordinators;
import dev.balsa.broker.coordinator.group.host.GroupCoordinator;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinator;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStoreFailures;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.AdvanceCutRequest;
import dev.balsa.proto.internal.v1.AdvanceCutResponse;
import dev.balsa.proto.internal.v1.CaptureToUpload;
import dev.balsa.proto.internal.v1.CutResult;
import dev.balsa.proto.internal.v1.UploadCapturesRequest;
import dev.balsa.proto.internal.v1.UploadCapturesResponse;
import dev.balsa.proto.internal.v1.UploadedCapture;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Captures and uploads the partitions and coordinators that this broker leads, as the active controller directs. The
 * captures are in memory, under a lease. Thread-safe and non-blocking; the work is done on the control thread.
 */
public final class BackupParticipant implements AutoCloseable {
    private static final long LEASE_MS = 60_000;
    private static final long UPLOAD_WAIT_MS = 500;
    private static final CutResult DONE = CutResult.getDefaultInstance();

    /** ReadIndex wakes a quiescent Raft group, and thousands at once would delay the heartbeats of the active ones. */
    private static final int MAX_CONCURRENT_READS = 512;

    /** The local replicas of all kinds. */
    public record Sources(
            Replicas replicas,
            PartitionCaptures partitions,
            Coordinators groups,
            TransactionCoordinators transactions) {}

    private final Sources sources;
    private final ObjectStorage objects;
    private final ControlThread thread;
    private final MonotonicClock clock;
    private final Map<String, Cut> cuts = new ConcurrentSkipListMap<>();

    public BackupParticipant(Sources sources, ObjectStorage objects, ControlThread thread, MonotonicClock clock) {
        this.sources = sources;
        this.objects = objects;
        this.thread = thread;
        this.clock = clock;
    }

    /** Completes within the request's timeout. */
    CompletableFuture<AdvanceCutResponse> advance(AdvanceCutRequest request) {
        long deadlineNanos = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(request.getTimeoutMs());
        return thread.start(() -> {
            Cut cut = renew(request.getCutId());
            return switch (request.getStep()) {
                case CUT_STEP_CHECK -> {
                    var usable = objects.submit(
                            ObjectStorage.Pool.CONTROL,
                            store -> store.head(objects.keys().manifest(cut.id)));
                    yield forEachGroup(request, group -> usable.thenCompose(_ -> check(group, deadlineNanos)));
                }
                case CUT_STEP_CAPTURE_QUEUES -> forEachGroup(request, group -> cut.captureQueues(group, deadlineNanos));
                case CUT_STEP_CAPTURE -> {
                    Set<Long> withQueues = Set.copyOf(request.getQueueGroupIdsList());
                    Set<Long> untiered = Set.copyOf(request.getUntieredGroupIdsList());
                    yield forEachGroup(
                            request,
                            group -> cut.capture(
                                    group,
                                    withQueues.contains(group.value()),
                                    !untiered.contains(group.value()),
                                    deadlineNanos));
                }
                case CUT_STEP_RELEASE -> forEachGroup(request, group -> cut.release(group, deadlineNanos));
                case CUT_STEP_DISCARD -> {
                    cut.discard();
                    yield CompletableFuture.completedFuture(AdvanceCutResponse.getDefaultInstance());
                }
                case CUT_STEP_UNSPECIFIED, UNRECOGNIZED ->
                    Futures.failed(Failures.invalid("the step of the cut is unknown; upgrade this broker"));
            };
        });
    }

    CompletableFuture<UploadCapturesResponse> upload(UploadCapturesRequest request) {
        return thread.start(() -> {
            Cut cut = renew(request.getCutId());
            List<CompletableFuture<UploadedCapture>> uploads = request.getCapturesList().stream()
                    .map(capture ->
                            cut.uploads.computeIfAbsent(capture.getGroupId(), _ -> cut.upload(request, capture)))
                    .toList();
            return thread.adopt(CompletableFuture.anyOf(Futures.all(uploads), thread.delay(UPLOAD_WAIT_MS)))
                    .thenApply(_ -> {
                        List<UploadedCapture> ended = uploads.stream()
                                .filter(Future::isDone)
                                .map(Future::resultNow)
                                .toList();
                        ended.forEach(result -> cut.uploads.remove(result.getGroupId()));
                        return UploadCapturesResponse.newBuilder()
                                .addAllResults(ended)
                                .setDoneBytes(sources.partitions.doneBytes(cut.id))
                                .build();
                    });
        });
    }

    /** Ends expired leases. Call it periodically, on the control thread. */
    public void tick() {
        for (Cut cut : cuts.values()) {
            if (clock.nanos() - cut.renewedNanos > TimeUnit.MILLISECONDS.toNanos(LEASE_MS)) {
                cut.discard();
            }
        }
    }

    /** Frees the captures, before the storage closes. */
    @Override
    public void close() {
        cuts.values().forEach(Cut::free);
    }

    private Cut renew(String cutId) {
        Cut cut = cuts.computeIfAbsent(cutId, Cut::new);
        cut.renewedNanos = clock.nanos();
        sources.partitions.renew(cutId, LEASE_MS);
        return cut;
    }

    private CompletableFuture<AdvanceCutResponse> forEachGroup(
            AdvanceCutRequest request, Function<RaftGroupId, CompletableFuture<CutResult>> step) {
        // A replica that stops may never respond.
        CompletableFuture<CutResult> expired = thread.delay(request.getTimeoutMs())
                .thenCompose(_ -> Futures.failed(
                        ErrorReason.COMMIT_TIMEOUT, "it did not respond in time; see `balsa cluster health`"));
        return thread.inBatches(
                        request.getGroupIdsList(),
                        MAX_CONCURRENT_READS,
                        id -> (expired.isDone()
                                        ? expired
                                        : step.apply(new RaftGroupId(id)).applyToEither(expired, result -> result))
                                .exceptionally(thrown -> CutResult.newBuilder()
                                        .setError(error(thrown))
                                        .build()))
                .thenApply(results ->
                        AdvanceCutResponse.newBuilder().addAllResults(results).build());
    }

    private CompletableFuture<CutResult> check(RaftGroupId group, long deadlineNanos) {
        PartitionReplica replica = sources.replicas.find(group);
        if (replica != null) {
            return PartitionCaptures.hasQueueState(replica, deadlineNanos)
                    .thenApply(hasQueues ->
                            CutResult.newBuilder().setHasQueues(hasQueues).build());
        }
        Coordinator groups = sources.groups.find(group);
        Coordinator coordinator = groups == null ? sources.transactions.find(group) : groups;
        return coordinator == null ? noReplica() : coordinator.listener().read(_ -> DONE, 0, deadlineNanos);
    }

    private static <T> CompletableFuture<T> noReplica() {
        return Futures.failed(ErrorReason.NO_LEADER, "the broker has no such replica");
    }

    private static <T> CompletableFuture<T> lost() {
        return Futures.failed(ErrorReason.LEADERSHIP_LOST, "the broker has restarted, or its capture has expired");
    }

    private static PartitionError error(Throwable thrown) {
        Throwable cause = Futures.cause(thrown);
        return CommonMessages.toPartitionError(
                cause instanceof FailureException || cause instanceof ObjectStoreException
                        ? ObjectStoreFailures.of(cause)
                        : Failure.of(
                                ErrorReason.LEADERSHIP_LOST,
                                Objects.requireNonNullElse(cause.getMessage(), cause.toString())));
    }

    /** This broker's part of one cut. */
    private final class Cut {
        private final String id;
        private final Map<RaftGroupId, PartitionId> partitions = new HashMap<>();
        private final Map<RaftGroupId, SavedQueues> queues = new ConcurrentSkipListMap<>();
        private final Map<RaftGroupId, CompletableFuture<CoordinatorCapture>> coordinators =
                new ConcurrentSkipListMap<>();
        private final Map<RaftGroupId, TransactionCoordinator> holds = new TreeMap<>();

        /** By Raft group id, until their results are reported. */
        private final Map<Long, CompletableFuture<UploadedCapture>> uploads = new HashMap<>();

        private long renewedNanos;

        Cut(String id) {
            this.id = id;
        }

        CompletableFuture<CutResult> captureQueues(RaftGroupId group, long deadlineNanos) {
            PartitionReplica replica = sources.replicas.find(group);
            return replica == null
                    ? noReplica()
                    : PartitionCaptures.captureQueues(replica, deadlineNanos).thenApply(states -> {
                        // A delayed duplicate may run after other partitions have been captured.
                        queues.putIfAbsent(group, states);
                        return DONE;
                    });
        }

        CompletableFuture<CutResult> capture(
                RaftGroupId group, boolean hasQueues, boolean isTiered, long deadlineNanos) {
            if (!equals(cuts.get(id))) {
                return lost();
            }
            TransactionCoordinator transactions = sources.transactions.find(group);
            if (transactions != null) {
                holds.put(group, transactions);
                return keep(group, transactions.holdCommits(id, deadlineNanos));
            }
            GroupCoordinator groups = sources.groups.find(group);
            if (groups != null) {
                return keep(group, groups.capture(deadlineNanos));
            }
            PartitionReplica replica = sources.replicas.find(group);
            if (replica == null) {
                return noReplica();
            }
            SavedQueues states = hasQueues ? queues.get(group) : SavedQueues.NONE;
            if (states == null) {
                return lost();
            }
            partitions.put(group, replica.partition());
            // The name may by now be that of a recreated topic.
            return sources.partitions
                    .capture(id, replica.partition(), states, isTiered, LEASE_MS)
                    .thenCompose(size -> replica.equals(sources.replicas.find(replica.partition()))
                            ? CompletableFuture.completedFuture(
                                    CutResult.newBuilder().setSizeBytes(size).build())
                            : noReplica());
        }

        private CompletableFuture<CutResult> keep(RaftGroupId group, CompletableFuture<CoordinatorCapture> capture) {
            coordinators.put(group, capture);
            return capture.thenApply(_ -> DONE);
        }

        CompletableFuture<CutResult> release(RaftGroupId group, long deadlineNanos) {
            TransactionCoordinator coordinator = holds.remove(group);
            return coordinator == null
                    ? lost()
                    : coordinator.releaseCommits(id, deadlineNanos).thenApply(_ -> DONE);
        }

        /** The future never fails. */
        CompletableFuture<UploadedCapture> upload(UploadCapturesRequest request, CaptureToUpload capture) {
            var group = new RaftGroupId(capture.getGroupId());
            var result = UploadedCapture.newBuilder().setGroupId(group.value());
            PartitionId partition = partitions.get(group);
            CompletableFuture<UploadedCapture.Builder> upload = partition == null
                    ? coordinators
                            .getOrDefault(group, lost())
                            .thenCompose(rows -> rows.upload(
                                    objects,
                                    objects.keys().backupData(request.getBackupId()),
                                    request.getReusableList()))
                            .thenApply(result::addAllObjects)
                    : sources.partitions
                            .upload(id, partition, request.getBackupId(), capture.getParentsList())
                            .thenApply(result::setPartition);
            return upload.exceptionally(thrown -> result.setError(error(thrown)))
                    .thenApply(UploadedCapture.Builder::build);
        }

        void discard() {
            for (RaftGroupId group : List.copyOf(holds.keySet())) {
                var _ = release(group, clock.nanos());
            }
            free();
        }

        void free() {
            cuts.remove(id);
            sources.partitions.release(id);
            for (CompletableFuture<CoordinatorCapture> capture : coordinators.values()) {
                var _ = capture.thenAccept(CoordinatorCapture::close);
            }
        }
    }
}
