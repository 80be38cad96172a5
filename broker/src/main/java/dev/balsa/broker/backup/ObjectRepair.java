package dev.balsa.broker.backup;

import com.google.protobuf.ByteString;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.RepairObjectRequest;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads a missing or corrupt object again from any intact copy, or else determines what its loss means. Control
 * thread only.
 */
record ObjectRepair(BackupDependencies broker) {
    private static final Logger LOG = LoggerFactory.getLogger(ObjectRepair.class);

    /** The result of an attempt to repair a corrupt object. */
    enum Outcome {
        REPAIRED,
        /** A restore does without it, but it could not be written. */
        SURVIVES,
        LOST,
        /** It had the only copy of records that the topic still serves. */
        LOST_ONLY_COPY
    }

    /** What the replicas of a partition have done about an object. */
    private enum Replicas {
        REPAIRED,
        ALL_LACK_IT,
        SOME_FAILED
    }

    CompletableFuture<Outcome> repair(NeededObject needed) {
        Optional<PartitionAssignment> partition =
                ListedSegments.partition(broker.metadata().image(), ObjectKeys.partitionOf(needed.key()));
        if (partition.isEmpty()
                || needed.role() == NeededObject.Role.METADATA
                || needed.role() == NeededObject.Role.INDEX) {
            return fromStore(needed);
        }
        return fromReplicas(needed, partition.get()).thenCompose(replicas -> {
            if (replicas == Replicas.REPAIRED) {
                return CompletableFuture.completedFuture(Outcome.REPAIRED);
            }
            return fromStore(needed)
                    .thenCompose(outcome -> outcome == Outcome.LOST && needed.role() == NeededObject.Role.SEGMENT
                            ? onSegmentLost(needed, partition.get(), replicas)
                            : CompletableFuture.completedFuture(outcome));
        });
    }

    /**
     * Uploads an object whose content is known. A deletion may race with this, so the garbage collector removes the
     * manifests of deleted backups too.
     */
    CompletableFuture<Outcome> upload(StoredObject object, ByteString content) {
        return broker.store(ObjectStorage.Pool.SCRUB, store -> {
                    StoredObjects.write(store, object, content::newInput);
                    return Outcome.REPAIRED;
                })
                .exceptionally(_ -> Outcome.SURVIVES);
    }

    private CompletableFuture<Outcome> fromStore(NeededObject needed) {
        if (needed.role() == NeededObject.Role.SEGMENT) {
            return broker.store(ObjectStorage.Pool.SCRUB, store -> rebuildSegment(store, needed.object()));
        }
        return broker.store(ObjectStorage.Pool.SCRUB, store -> new ObjectRebuild(store).content(needed))
                .thenCompose(content -> content.map(bytes -> upload(needed.object(), bytes))
                        .orElse(CompletableFuture.completedFuture(Outcome.LOST)));
    }

    /** Reads of the segment fail until it is written, so it counts as lost if the store accepts no writes. Blocks. */
    private static Outcome rebuildSegment(ObjectStore store, StoredObject segment) throws IOException {
        Optional<ObjectStore.Content> content = new SegmentRebuild(store).content(segment);
        try {
            if (content.isPresent()) {
                StoredObjects.write(store, segment, content.get());
            }
            return content.isPresent() ? Outcome.REPAIRED : Outcome.LOST;
        } catch (ObjectStoreException e) {
            LOG.info("Cannot upload the rebuilt object {} yet: {}", segment.getKey(), e.getMessage());
            return Outcome.LOST;
        }
    }

    /** A replica that fails, or that sees another store, only leaves the object to the next one. */
    private CompletableFuture<Replicas> fromReplicas(NeededObject needed, PartitionAssignment partition) {
        RepairObjectRequest.Builder request = request(needed, partition);
        switch (needed.role()) {
            case ENTRIES -> request.setEntries(needed.chunk());
            case COMPACTED -> request.setCompacted(needed.chunk());
            default -> request.setSegmentEndOffset(needed.endOffset());
        }
        CompletableFuture<Replicas> result = CompletableFuture.completedFuture(Replicas.ALL_LACK_IT);
        for (int brokerId : partition.partition().allBrokers()) {
            result = result.thenCompose(before -> before == Replicas.REPAIRED
                    ? CompletableFuture.completedFuture(before)
                    : ask(brokerId, request.build()).thenApply(now -> now == Replicas.ALL_LACK_IT ? before : now));
        }
        return result;
    }

    private CompletableFuture<Outcome> onSegmentLost(
            NeededObject needed, PartitionAssignment partition, Replicas replicas) {
        return ListedSegments.ofLeader(broker, partition).thenCompose(listed -> {
            if (!listed.keys().contains(needed.key())) {
                return CompletableFuture.completedFuture(Outcome.LOST);
            }
            if (needed.startOffset() < listed.localStartOffset()) {
                return CompletableFuture.completedFuture(Outcome.LOST_ONLY_COPY);
            }
            // The same bytes keep the backups intact, so it is worth waiting for a replica that may have them.
            return replicas == Replicas.SOME_FAILED
                    ? CompletableFuture.completedFuture(Outcome.LOST)
                    : ask(
                                    broker.leaderOf(partition.id()),
                                    request(needed, partition)
                                            .setReplacedEndOffset(needed.endOffset())
                                            .build())
                            .thenApply(_ -> Outcome.LOST);
        });
    }

    private CompletableFuture<Replicas> ask(int brokerId, RepairObjectRequest request) {
        if (broker.storePeers().isDead(brokerId)) {
            return CompletableFuture.completedFuture(Replicas.SOME_FAILED);
        }
        return broker.thread()
                .adopt(broker.storePeers().repair(brokerId, request))
                .thenCompose(hasUploaded -> hasUploaded
                        ? broker.store(
                                ObjectStorage.Pool.SCRUB,
                                store -> StoredObjects.isIntact(store, request.getObject())
                                        ? Replicas.REPAIRED
                                        : Replicas.SOME_FAILED)
                        : CompletableFuture.completedFuture(Replicas.ALL_LACK_IT))
                .exceptionally(_ -> Replicas.SOME_FAILED);
    }

    private RepairObjectRequest.Builder request(NeededObject needed, PartitionAssignment partition) {
        return RepairObjectRequest.newBuilder()
                .setGroupId(partition.partition().group().value())
                .setObject(needed.object());
    }
}
