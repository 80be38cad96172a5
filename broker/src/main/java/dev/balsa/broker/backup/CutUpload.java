package dev.balsa.broker.backup;

import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.CaptureToUpload;
import dev.balsa.proto.internal.v1.TopicBackup;
import dev.balsa.proto.internal.v1.UploadCapturesRequest;
import dev.balsa.proto.internal.v1.UploadCapturesResponse;
import dev.balsa.proto.internal.v1.UploadedCapture;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Has every broker upload its captures of one cut. It fails if the backup needs a new cut. Control thread only. */
final class CutUpload {
    private static final int MAX_CAPTURES_PER_CALL = 256;
    private static final long RETRY_MS = 500;

    /** After this time without a response, the successors of a broker's leaders are the faster way. */
    private static final long MAX_SILENCE_MS = 3_000;

    private final BackupDependencies broker;
    private final RunningJob job;
    private final BackupCut cut;
    private final BackupContents parent;
    private final Map<String, TopicBackup> parentTopics = new HashMap<>();
    private final Map<Long, UploadedCapture> uploaded;
    private final List<Share> shares = new ArrayList<>();
    private final CompletableFuture<Void> done = new CompletableFuture<>();

    /** The other uploads go on, for the next cut to share. Otherwise frequent losses would starve large partitions. */
    private final Map<PartitionAssignment, Failure> lost = new LinkedHashMap<>();

    private final int totalPartitions;
    private int donePartitions;

    /** @param uploaded by Raft group id; holds the results of earlier cuts, which this one replaces */
    CutUpload(
            BackupDependencies broker,
            RunningJob job,
            BackupCut cut,
            BackupContents parent,
            Map<Long, UploadedCapture> uploaded) {
        this.broker = broker;
        this.job = job;
        this.cut = cut;
        this.parent = parent;
        this.uploaded = uploaded;
        this.totalPartitions = BackupCut.partitions(cut.image(), name -> !TopicName.isInternal(name))
                .size();
        parent.getTopicsList().forEach(topic -> parentTopics.put(topic.getTopicId(), topic));
    }

    /** Returns the contents without the metadata. */
    CompletableFuture<BackupContents> run() {
        cut.captures().forEach((brokerId, captured) -> shares.add(new Share(brokerId, captured)));
        report();
        shares.forEach(Share::poll);
        return done.thenCompose(_ -> Futures.of(this::contents));
    }

    private void report() {
        long doneBytes = shares.stream().mapToLong(share -> share.doneBytes).sum();
        job.progress("uploading", doneBytes, Math.max(doneBytes, cut.sizeBytes()), donePartitions, totalPartitions);
        job.retrying(shares.stream()
                .flatMap(share -> share.error.stream())
                .findFirst()
                .map(Failure::message));
        if (shares.stream().allMatch(share -> share.pending.isEmpty())) {
            done.complete(null);
        }
    }

    private BackupContents contents() throws FailureException {
        for (Map.Entry<PartitionAssignment, Failure> capture : lost.entrySet()) {
            if (!cut.tryOmit(capture.getKey())) {
                throw capture.getValue().toException();
            }
        }
        BackupContents.Builder contents = BackupContents.newBuilder();
        for (TopicImage topic : cut.image().topics().values()) {
            Stream<UploadedCapture> results = topic.partitions().stream()
                    .map(partition -> Objects.requireNonNull(
                            uploaded.get(partition.group().value())));
            switch (topic.name()) {
                case GroupTopic.NAME -> results.forEach(result -> contents.addAllGroups(result.getObjectsList()));
                case TransactionCoordinators.TOPIC ->
                    results.forEach(result -> contents.addAllTransactions(result.getObjectsList()));
                default ->
                    contents.addTopicsBuilder()
                            .setName(topic.name())
                            .setTopicId(topic.id().toString())
                            .addAllPartitions(
                                    results.map(UploadedCapture::getPartition).toList());
            }
        }
        return contents.build();
    }

    private CaptureToUpload withParents(PartitionAssignment assignment) {
        PartitionImage partition = assignment.partition();
        var capture = CaptureToUpload.newBuilder().setGroupId(partition.group().value());
        UploadedCapture earlier = uploaded.get(capture.getGroupId());
        if (earlier != null && earlier.hasPartition()) {
            capture.addParents(earlier.getPartition().getDescription());
        }
        TopicBackup topic = parentTopics.get(assignment.topicId().toString());
        if (topic != null && partition.partition() < topic.getPartitionsCount()) {
            capture.addParents(topic.getPartitions(partition.partition()).getDescription());
        }
        return capture.build();
    }

    /** The captures of one broker. */
    private final class Share {
        private final int brokerId;
        private final Map<Long, PartitionAssignment> pending = new LinkedHashMap<>();
        private long doneBytes;
        private long respondedNanos = broker.clock().nanos();
        private long progressedNanos = respondedNanos;
        private Optional<Failure> error = Optional.empty();

        Share(int brokerId, List<PartitionAssignment> captured) {
            this.brokerId = brokerId;
            captured.forEach(one -> pending.put(one.partition().group().value(), one));
        }

        void poll() {
            if (done.isDone() || !job.isActive()) {
                done.cancel(false);
                return;
            }
            var request = UploadCapturesRequest.newBuilder()
                    .setCutId(cut.id())
                    .setBackupId(job.status().getBackupId())
                    .addAllReusable(parent.getGroupsList())
                    .addAllReusable(parent.getTransactionsList());
            pending.values().stream()
                    .limit(MAX_CAPTURES_PER_CALL)
                    .forEach(one -> request.addCaptures(withParents(one)));
            var _ = broker.thread()
                    .adopt(broker.peers().upload(brokerId, request.build()))
                    .whenComplete((response, thrown) -> {
                        // A late result must not replace that of the next cut.
                        if (done.isDone()) {
                            return;
                        }
                        try {
                            if (thrown == null) {
                                onResponse(response);
                            } else {
                                onFailure(Futures.failure(thrown), broker.millisSince(respondedNanos) < MAX_SILENCE_MS);
                            }
                            proceed();
                        } catch (FailureException | RuntimeException e) {
                            done.completeExceptionally(e);
                        }
                    });
        }

        private void onResponse(UploadCapturesResponse response) throws FailureException {
            respondedNanos = broker.clock().nanos();
            List<UploadedCapture> succeeded = response.getResultsList().stream()
                    .filter(result -> !result.hasError())
                    .toList();
            if (response.getDoneBytes() > doneBytes || !succeeded.isEmpty()) {
                doneBytes = Math.max(doneBytes, response.getDoneBytes());
                progressedNanos = respondedNanos;
                error = Optional.empty();
            }
            for (UploadedCapture result : succeeded) {
                pending.remove(result.getGroupId());
                uploaded.put(result.getGroupId(), result);
                donePartitions += result.hasPartition() ? 1 : 0;
            }
            for (UploadedCapture result : response.getResultsList()) {
                PartitionAssignment failed = pending.get(result.getGroupId());
                if (failed != null) {
                    Failure failure = BackupCut.failure(brokerId, failed, result.getError());
                    if (failure.reason() == ErrorReason.LEADERSHIP_LOST) {
                        pending.remove(result.getGroupId());
                        lost.put(failed, failure);
                    } else {
                        onFailure(failure, failure.reason() == ErrorReason.OBJECT_STORE_UNAVAILABLE);
                    }
                }
            }
        }

        private void onFailure(Failure failure, boolean keepsCut) throws FailureException {
            if (!keepsCut) {
                throw failure.toException();
            }
            error = Optional.of(failure);
        }

        private void proceed() throws FailureException {
            report();
            if (pending.isEmpty()) {
                cut.discard(brokerId);
            } else if (broker.millisSince(progressedNanos) > RunningJob.MAX_STALL.toMillis()) {
                throw new FailureException(
                        ErrorReason.OBJECT_STORE_UNAVAILABLE,
                        error.map(Failure::message).orElse("broker " + brokerId + " uploads nothing; see its log"));
            } else {
                broker.thread().schedule(this::poll, error.isEmpty() ? 0 : TimeUnit.MILLISECONDS.toNanos(RETRY_MS));
            }
        }
    }
}
