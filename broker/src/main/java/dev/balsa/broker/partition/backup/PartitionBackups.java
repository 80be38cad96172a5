package dev.balsa.broker.partition.backup;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.partition.producerstate.CapturedState;
import dev.balsa.broker.partition.producerstate.RemoteSegments;
import dev.balsa.log.RemoteSegment;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/** Relates the description of a partition to its tiered segments. */
public final class PartitionBackups {
    /** An object of a backup, and the key at which a restored partition expects it. */
    public record Copy(StoredObject from, String toKey) {}

    private PartitionBackups() {}

    /**
     * Returns the copies that a restore must make.
     *
     * @throws IOException if the description is from a newer version
     */
    public static List<Copy> tieredObjects(PartitionBackup backup, ObjectKeys keys, UUID topicId, int partition)
            throws IOException {
        List<StoredObject> targets =
                objectsOf(CapturedState.decode(backup.getState()::newInput).remote(), keys, topicId, partition);
        return IntStream.range(0, targets.size())
                .mapToObj(i -> new Copy(backup.getObjects(i), targets.get(i).getKey()))
                .toList();
    }

    static List<StoredObject> objectsOf(RemoteSegments remote, ObjectKeys keys, UUID topicId, int partition) {
        List<StoredObject> objects = new ArrayList<>();
        for (RemoteSegment segment : remote.segments()) {
            objects.add(object(
                    keys.segmentLog(topicId, partition, segment),
                    segment.extent().sizeBytes(),
                    segment.logChecksum()));
            objects.add(object(
                    keys.segmentIndex(topicId, partition, segment), segment.indexBytes(), segment.indexChecksum()));
        }
        return objects;
    }

    static StoredObject object(String key, long sizeBytes, int checksum) {
        return StoredObject.newBuilder()
                .setKey(key)
                .setSizeBytes(sizeBytes)
                .setChecksum(checksum)
                .build();
    }
}
