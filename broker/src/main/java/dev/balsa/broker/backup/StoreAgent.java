package dev.balsa.broker.backup;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.backup.partition.LocalChunks;
import dev.balsa.broker.controller.Controller;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStoreFailures;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.tiering.RemoteListing;
import dev.balsa.broker.tiering.ReplicaTiering;
import dev.balsa.broker.tiering.SegmentUploader;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.RemoteSegment;
import dev.balsa.proto.internal.v1.FindObjectResponse;
import dev.balsa.proto.internal.v1.GetLogStartsResponse;
import dev.balsa.proto.internal.v1.ListRemoteSegmentsResponse;
import dev.balsa.proto.internal.v1.RepairObjectRequest;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** One broker's part in checking and repairing the object store. Thread-safe and non-blocking. */
public record StoreAgent(
        ObjectStorage objects,
        Replicas replicas,
        LogDirectories logs,
        Controller controller,
        ControlThread thread,
        MonotonicClock clock) {
    private static final int PAGE_SEGMENTS = 5_000;
    private static final long TIMEOUT_MS = 3_000;

    CompletableFuture<FindObjectResponse> find(StoredObject object) {
        return onStore(
                ObjectStorage.Pool.CONTROL,
                store -> FindObjectResponse.newBuilder()
                        .setFound(store.head(object.getKey()).equals(OptionalLong.of(object.getSizeBytes())))
                        .setStoreUrl(objects.url())
                        .build());
    }

    CompletableFuture<ListRemoteSegmentsResponse> listSegments(RaftGroupId group, long fromOffset) {
        PartitionReplica replica = replicas.find(group);
        CompletableFuture<Optional<RemoteListing>> listing = replica == null
                ? CompletableFuture.completedFuture(Optional.empty())
                : ReplicaTiering.of(replica).listing();
        var _ = thread.delay(TIMEOUT_MS).thenRun(() -> listing.complete(Optional.empty()));
        return listing.thenCompose(known -> known.isPresent()
                ? CompletableFuture.completedFuture(page(known.get(), fromOffset))
                : Futures.failed(Failures.noLeader("a replica does not know its tiered segments at the moment")));
    }

    private static ListRemoteSegmentsResponse page(RemoteListing listing, long fromOffset) {
        List<RemoteSegment> segments = listing.remote().from(fromOffset);
        var page = ListRemoteSegmentsResponse.newBuilder()
                .setHasMore(segments.size() > PAGE_SEGMENTS)
                .setLogStartOffset(listing.remote().startOffset())
                .setLocalStartOffset(listing.remote().localStartOffset())
                .setUploadFloor(listing.uploadFloor());
        segments.stream().limit(PAGE_SEGMENTS).forEach(one -> page.addSegments(ByteString.copyFrom(one.encode())));
        return page.build();
    }

    /** Returns the committed log start offsets of those Raft groups that have a replica on this broker. */
    GetLogStartsResponse logStarts(List<Long> groupIds) {
        GetLogStartsResponse.Builder response = GetLogStartsResponse.newBuilder();
        for (long groupId : groupIds) {
            PartitionReplica replica = replicas.find(new RaftGroupId(groupId));
            if (replica != null) {
                response.addReplicasBuilder()
                        .setGroupId(groupId)
                        .setTerm(replica.view().term())
                        .setOffset(replica.deletedOffset());
            }
        }
        return response.build();
    }

    /** Returns whether the object has been uploaded. Fails if the replica cannot read the records. */
    CompletableFuture<Boolean> repair(RepairObjectRequest request) {
        var group = new RaftGroupId(request.getGroupId());
        PartitionReplica replica = replicas.find(group);
        PartitionLog log = logs.log(group);
        StoredObject object = request.getObject();
        if (replica == null
                || log == null
                || !ObjectKeys.ofOwner(object.getKey()).equals(objects.keys())) {
            return CompletableFuture.completedFuture(false);
        }
        if (request.hasReplacedEndOffset()) {
            ReplicaTiering.of(replica).replace(request.getReplacedEndOffset());
            return CompletableFuture.completedFuture(false);
        }
        return onStore(ObjectStorage.Pool.BACKUP, store -> {
            if (request.hasSegmentEndOffset()) {
                return request.getSegmentEndOffset() > log.startOffset()
                        && new SegmentUploader(log, store, objects.keys())
                                .replace(object, request.getSegmentEndOffset())
                                .isPresent();
            }
            byte[] content = request.hasEntries()
                    ? LocalChunks.entries(log, request.getEntries(), object.getSizeBytes())
                    : LocalChunks.compacted(log, request.getCompacted(), object.getSizeBytes());
            boolean isSame = StoredObjects.describe(object.getKey(), content).equals(object);
            if (isSame) {
                StoredObjects.write(store, object.getKey(), content);
            }
            return isSame;
        });
    }

    /** On the active controller, commits the suspects. Returns those that there is no room for yet. */
    CompletableFuture<List<String>> addSuspects(List<String> keys) {
        List<String> rejected = new CopyOnWriteArrayList<>();
        var command = new ControllerCommand.ChangeBackups(
                image -> image.backups().withScrub(scrub -> ScrubChanges.addSuspects(scrub, keys, rejected)));
        return controller
                .submit(command, clock.nanos() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS))
                .thenApply(_ -> List.copyOf(rejected));
    }

    private <T> CompletableFuture<T> onStore(ObjectStorage.Pool pool, ObjectStorage.Task<T> task) {
        return objects.submit(pool, task)
                .exceptionallyCompose(thrown -> Futures.failed(ObjectStoreFailures.of(thrown)));
    }
}
