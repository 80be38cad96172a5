package dev.balsa.broker.backup.restore;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.backup.partition.RestoreProgress;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.host.Coordinators;
import dev.balsa.broker.coordinator.group.host.GroupCoordinator;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinator;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.log.LogDirectory;
import dev.balsa.proto.internal.v1.CoordinatorRows;
import dev.balsa.proto.internal.v1.GetRestoreProgressResponse;
import dev.balsa.proto.internal.v1.GroupOffsetRow;
import dev.balsa.proto.internal.v1.ImportRowsResponse;
import dev.balsa.proto.internal.v1.RestoringReplica;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * One broker's part in a restore. Thread-safe and non-blocking.
 *
 * @param building the local replicas that are being built from a backup
 */
public record RestoreAgent(
        MetadataSource metadata,
        Replicas replicas,
        Supplier<List<RestoreProgress>> building,
        Coordinators groups,
        TransactionCoordinators transactions,
        List<LogDirectory> directories,
        MonotonicClock clock) {
    private static final int MAX_ERRORS = 100;

    /** Keeps the sum from overflowing if the free space is unknown. */
    private static final long MAX_ROOM_BYTES = 1L << 55;

    public CompletableFuture<GetRestoreProgressResponse> progress(long metadataVersion) {
        MetadataImage image = metadata.image();
        if (image.version() < metadataVersion) {
            return Futures.failed(Failures.noLeader("a broker has not received the latest metadata yet"));
        }
        var response = GetRestoreProgressResponse.newBuilder()
                .setRoomBytes(directories.stream()
                        .mapToLong(directory -> Math.min(directory.space().restorableBytes(), MAX_ROOM_BYTES))
                        .sum());
        int errors = 0;
        for (RestoreProgress progress : building.get()) {
            PartitionAssignment assignment =
                    image.partition(progress.id().topic(), progress.id().partition());
            if (assignment != null) {
                RestoringReplica.Builder replica = response.addReplicasBuilder()
                        .setGroupId(assignment.partition().group().value())
                        .setDoneShare((double) progress.doneBytes() / Math.max(1, progress.totalBytes()));
                if (progress.delay().isPresent()) {
                    RestoreProgress.Delay delay = progress.delay().get();
                    replica.setError(errors++ < MAX_ERRORS ? delay.message() : "see the logs of its brokers")
                            .setPermanent(delay.cause() == RestoreProgress.Cause.BACKUP)
                            .setLacksSpace(delay.cause() == RestoreProgress.Cause.SPACE);
                }
            }
        }
        for (PartitionReplica replica : replicas.all()) {
            if (replica.view().leads()
                    && image.backups().isRestoring(replica.partition().topic())) {
                response.addLedGroups(replica.group().value());
            }
        }
        return CompletableFuture.completedFuture(response.build());
    }

    CompletableFuture<ImportRowsResponse> importRows(RaftGroupId coordinator, CoordinatorRows rows, long timeoutNanos) {
        long deadlineNanos = clock.nanos() + timeoutNanos;
        GroupCoordinator ofGroups = groups.find(coordinator);
        TransactionCoordinator ofIds = transactions.find(coordinator);
        CompletableFuture<?> imported;
        if (ofGroups != null) {
            imported = Futures.all(rows.getOffsetsList().stream()
                    .map(row -> ofGroups.submit(request(row), row.getSerializedSize(), 0, deadlineNanos))
                    .toList());
        } else if (ofIds != null) {
            imported = Futures.all(rows.getTransactionalIdsList().stream()
                    .map(id -> ofIds.importId(id, deadlineNanos))
                    .toList());
        } else {
            imported = Futures.failed(Failures.noLeader("a coordinator has moved"));
        }
        return imported.thenApply(_ -> ImportRowsResponse.getDefaultInstance());
    }

    private static GroupRequest request(GroupOffsetRow row) {
        return new GroupRequest.ImportOffsets(
                row.getGroup(),
                new TreeMap<>(Map.of(
                        new PartitionKey(UUID.fromString(row.getTopicId()), row.getPartition()),
                        new CommittedOffset(row.getOffset(), row.getLeaderEpoch(), row.getMetadata(), 0, 0, 0)
                                .committedBy(row.getCommitterId(), row.getCommitSequence())
                                .withImport(
                                        row.hasImportedOffset()
                                                ? OptionalLong.of(row.getImportedOffset())
                                                : OptionalLong.empty(),
                                        row.getImported()))));
    }
}
