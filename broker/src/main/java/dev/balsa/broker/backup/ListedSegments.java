package dev.balsa.broker.backup;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.log.RemoteSegment;
import dev.balsa.proto.internal.v1.ListRemoteSegmentsResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tiered segments of a partition, according to one replica.
 *
 * @param localStartOffset the records before it are only in the object store
 * @param uploadFloor 0 unless the replica leads; an unlisted object with a lower upload id will never be listed
 */
record ListedSegments(List<NeededObject> objects, long localStartOffset, long uploadFloor) {
    /** Asks the leader. The future completes on the control thread. */
    static CompletableFuture<ListedSegments> ofLeader(BackupDependencies broker, PartitionAssignment partition) {
        Failure leaderless = Failures.noLeader(partition.id() + " has no leader; see `balsa cluster health`");
        int leaderId = broker.leaderOf(partition.id());
        return leaderId == LeaderAndEpoch.UNKNOWN_ID
                ? Futures.failed(leaderless)
                : of(broker, partition, leaderId)
                        .thenCompose(listed -> listed.uploadFloor == 0
                                ? Futures.failed(leaderless)
                                : CompletableFuture.completedFuture(listed));
    }

    /** Likewise, for any replica. */
    static CompletableFuture<ListedSegments> of(
            BackupDependencies broker, PartitionAssignment partition, int brokerId) {
        List<NeededObject> objects = new ArrayList<>();
        // The floor of the first page holds for the later ones.
        return page(broker, partition, brokerId, objects)
                .thenApply(first -> new ListedSegments(objects, first.getLocalStartOffset(), first.getUploadFloor()));
    }

    private static CompletableFuture<ListRemoteSegmentsResponse> page(
            BackupDependencies broker, PartitionAssignment partition, int brokerId, List<NeededObject> objects) {
        long fromOffset = objects.isEmpty() ? 0 : objects.getLast().endOffset();
        ObjectKeys keys = broker.objects().keys();
        int number = partition.partition().partition();
        return broker.thread()
                .adopt(broker.storePeers()
                        .listSegments(brokerId, partition.partition().group(), fromOffset))
                .thenCompose(page -> {
                    for (ByteString bytes : page.getSegmentsList()) {
                        RemoteSegment segment = RemoteSegment.decode(bytes.toByteArray());
                        Stream.of(
                                        keys.segmentLog(partition.topicId(), number, segment),
                                        keys.segmentIndex(partition.topicId(), number, segment))
                                .map(object ->
                                        NeededObject.ofTiered(object, partition.topic(), page.getLogStartOffset()))
                                .forEach(objects::add);
                    }
                    return page.getHasMore()
                            ? page(broker, partition, brokerId, objects).thenApply(_ -> page)
                            : CompletableFuture.completedFuture(page);
                });
    }

    Set<String> keys() {
        return objects.stream().map(NeededObject::key).collect(Collectors.toSet());
    }

    /** Returns the existing partition that is named {@code <topic id>/<partition>}, unless it is being restored. */
    static Optional<PartitionAssignment> partition(MetadataImage image, String name) {
        String[] parts = name.split("/", 2);
        return Optional.ofNullable(name.isEmpty() ? null : image.topic(UUID.fromString(parts[0])))
                .map(topic -> image.partition(topic.name(), Integer.parseInt(parts[1])))
                .filter(found -> found.partition().restoreSource().isEmpty());
    }
}
