package dev.balsa.broker.backup;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.proto.internal.v1.BackupChunk;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.PartitionBackupSummary;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.internal.v1.TopicBackup;
import dev.balsa.proto.v1.LostRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * An object that a topic or a backup needs, and the records that depend on it.
 *
 * @param topic empty if the object belongs to no partition
 * @param endOffset exclusive
 * @param chunk set for the roles ENTRIES and COMPACTED
 */
public record NeededObject(
        StoredObject object,
        Role role,
        String topic,
        int partition,
        long startOffset,
        long endOffset,
        BackupChunk chunk) {
    /** What an object holds. */
    public enum Role {
        /** No records, so that it is stored twice. */
        METADATA,
        /** The records of a tiered segment. */
        SEGMENT,
        /** The index of a tiered segment, which follows from its records. */
        INDEX,
        /** A chunk of log entries. */
        ENTRIES,
        /** A chunk of a compacted prefix. */
        COMPACTED
    }

    public String key() {
        return object.getKey();
    }

    /** Returns this object and, if it has one, its second copy. */
    Stream<NeededObject> copies() {
        return StoredObjects.copies(object).stream()
                .map(copy -> new NeededObject(copy, role, topic, partition, startOffset, endOffset, chunk));
    }

    public LostRange lost(String cause) {
        return LostRange.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .setStartOffset(startOffset)
                .setEndOffset(endOffset)
                .setCause(cause)
                .build();
    }

    /** An object of a backup that belongs to no partition. */
    public static NeededObject ofCluster(StoredObject object) {
        return new NeededObject(object, Role.METADATA, "", 0, 0, 0, BackupChunk.getDefaultInstance());
    }

    /** Returns all of those, except the manifest. */
    static List<NeededObject> ofCluster(BackupManifest manifest, BackupContents contents) {
        return Stream.of(
                        List.of(manifest.getContents(), contents.getMetadata()),
                        contents.getGroupsList(),
                        contents.getTransactionsList())
                .flatMap(List::stream)
                .map(NeededObject::ofCluster)
                .toList();
    }

    /** Returns the descriptions of a backup's partitions, by {@code <topic id>/<partition>}. */
    static SortedMap<String, NeededObject> descriptions(BackupContents contents) {
        SortedMap<String, NeededObject> descriptions = new TreeMap<>();
        for (TopicBackup topic : contents.getTopicsList()) {
            for (int number = 0; number < topic.getPartitionsCount(); number++) {
                descriptions.put(
                        topic.getTopicId() + "/" + number,
                        description(topic.getName(), number, topic.getPartitions(number)));
            }
        }
        return descriptions;
    }

    public static NeededObject description(String topic, int partition, PartitionBackupSummary summary) {
        return new NeededObject(
                summary.getDescription(),
                Role.METADATA,
                topic,
                partition,
                summary.getStartOffset(),
                summary.getEndOffset(),
                BackupChunk.getDefaultInstance());
    }

    /**
     * Returns the objects that a description names, in its order.
     *
     * @throws IOException if the description is malformed
     */
    public static List<NeededObject> ofPartition(String topic, PartitionBackup backup) throws IOException {
        List<NeededObject> objects = new ArrayList<>();
        int tiered = backup.getObjectsCount() - backup.getPrefix().getChunksCount() - backup.getChunksCount();
        for (StoredObject object : backup.getObjectsList().subList(0, tiered)) {
            objects.add(ofTiered(object, topic, backup.getStartOffset()));
        }
        long offset = objects.isEmpty() ? backup.getStartOffset() : objects.getLast().endOffset;
        for (BackupChunk chunk : backup.getPrefix().getChunksList()) {
            objects.add(
                    ofChunk(topic, backup, chunk, Role.COMPACTED, Math.max(offset, chunk.getStart()), chunk.getEnd()));
            offset = objects.getLast().endOffset;
        }
        offset = Math.max(offset, backup.getPrefix().getEndOffset());
        for (BackupChunk chunk : backup.getChunksList()) {
            objects.add(ofChunk(
                    topic, backup, chunk, Role.ENTRIES, offset, lastEntry(chunk).nextOffset()));
            offset = objects.getLast().endOffset;
        }
        return objects;
    }

    private static NeededObject ofChunk(
            String topic, PartitionBackup backup, BackupChunk chunk, Role role, long startOffset, long endOffset) {
        return new NeededObject(
                backup.getObjects(chunk.getObject()),
                role,
                topic,
                backup.getPartition(),
                startOffset,
                Math.max(startOffset, endOffset),
                chunk);
    }

    /** @param logStartOffset the records before it are deleted */
    public static NeededObject ofTiered(StoredObject object, String topic, long logStartOffset) {
        ObjectKeys.SegmentKey segment =
                ObjectKeys.SegmentKey.parse(object.getKey()).orElseThrow();
        return new NeededObject(
                object,
                segment.logKey().equals(object.getKey()) ? Role.SEGMENT : Role.INDEX,
                topic,
                segment.partition(),
                Math.max(logStartOffset, segment.baseOffset()),
                segment.nextOffset(),
                BackupChunk.getDefaultInstance());
    }

    /** Returns the header of the last entry in a chunk of log entries. */
    public static EntryHeader lastEntry(BackupChunk chunk) throws IOException {
        return EntryHeader.read(ByteBuffer.wrap(chunk.getFingerprint().toByteArray()), 0);
    }
}
