package dev.balsa.broker.backup.partition;

import com.google.protobuf.ByteString;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.tiering.RemoteSegments;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Relates the description of a partition to its tiered segments. */
public final class PartitionBackups {
    /** An object of a backup, and what a restored partition expects in its place. */
    public record Copy(StoredObject from, StoredObject to) {}

    private PartitionBackups() {}

    /**
     * Returns the copies that a restore must make.
     *
     * @throws IOException if the description is from a newer version
     */
    public static List<Copy> tieredObjects(PartitionBackup backup, ObjectKeys keys, UUID topicId, int partition)
            throws IOException {
        List<StoredObject> targets = objectsOf(CapturedState.decode(backup).remote(), keys, topicId, partition);
        return IntStream.range(0, targets.size())
                .mapToObj(i -> new Copy(backup.getObjects(i), targets.get(i)))
                .toList();
    }

    /** Returns the records and then the index of each segment. */
    static List<StoredObject> objectsOf(RemoteSegments remote, ObjectKeys keys, UUID topicId, int partition) {
        return remote.segments().stream()
                .flatMap(segment -> Stream.of(
                        keys.segmentLog(topicId, partition, segment), keys.segmentIndex(topicId, partition, segment)))
                .toList();
    }

    /** Encodes the producer state for a description whose log has this many entries. */
    public static ByteString encode(CapturedState state, long entryCount, long endOffset) throws IOException {
        return ByteString.copyFrom(state.encode(RestoredLog.lastIndex(entryCount), endOffset));
    }
}
