package dev.balsa.broker.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.objectstore.ListingPages;
import dev.balsa.broker.objectstore.ManifestListing;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupChunk;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Rebuilds a missing or corrupt object from other objects of its store. Only its checksum decides that this has worked.
 * Blocks.
 */
public record ObjectRebuild(ObjectStore store) {
    private static final int MAX_OTHER_BACKUPS = 100;

    private interface Source {
        byte[] read() throws IOException;
    }

    /** Returns empty if nothing else in the store has the content. */
    public Optional<ByteString> content(NeededObject needed) throws IOException {
        StoredObject object = needed.object();
        return switch (needed.role()) {
            case METADATA -> attempt(object, () -> StoredObjects.read(store, object));
            case SEGMENT -> throw new IllegalArgumentException("a segment may exceed the heap; use SegmentRebuild");
            case INDEX -> attempt(object, () -> index(object));
            case COMPACTED -> fromOtherBackups(object);
            case ENTRIES -> {
                Optional<ByteString> copy = fromOtherBackups(object);
                yield copy.isPresent() ? copy : attempt(object, () -> fromSegments(needed));
            }
        };
    }

    private static Optional<ByteString> attempt(StoredObject object, Source source) throws IOException {
        try {
            byte[] content = source.read();
            return StoredObjects.describe(object.getKey(), content).equals(object)
                    ? Optional.of(UnsafeByteOperations.unsafeWrap(content))
                    : Optional.empty();
        } catch (ObjectStoreException e) {
            if (e.isMissingOrCorrupt()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private byte[] index(StoredObject index) throws IOException {
        ObjectKeys.SegmentKey segment =
                ObjectKeys.SegmentKey.parse(index.getKey()).orElseThrow();
        long sizeBytes =
                store.head(segment.logKey()).orElseThrow(() -> ObjectStoreException.notFound(segment.logKey()));
        return StoredObjects.scan(
                        store, StoredObjects.reference(segment.logKey(), sizeBytes, segment.checksum()), _ -> {})
                .indexBytes();
    }

    /** A full backup uploads the chunks of its predecessors again, under the same names. */
    private Optional<ByteString> fromOtherBackups(StoredObject chunk) throws IOException {
        ObjectKeys keys = ObjectKeys.ofOwner(chunk.getKey());
        String name = chunk.getKey()
                .substring(chunk.getKey().indexOf('/', keys.backupData().length()) + 1);
        List<String> manifests = ManifestListing.ofCluster(store, keys).keys().reversed();
        for (String manifest : manifests.subList(0, Math.min(manifests.size(), MAX_OTHER_BACKUPS))) {
            StoredObject other = chunk.toBuilder()
                    .setKey(keys.backupData(ObjectKeys.backupId(manifest)) + name)
                    .build();
            Optional<ByteString> content =
                    other.equals(chunk) ? Optional.empty() : attempt(other, () -> StoredObjects.read(store, other));
            if (content.isPresent()) {
                return content;
            }
        }
        return Optional.empty();
    }

    /** The entries of a chunk may have been tiered since the backup. */
    private byte[] fromSegments(NeededObject needed) throws IOException {
        BackupChunk chunk = needed.chunk();
        NavigableMap<Long, byte[]> frames = new TreeMap<>();
        String folder = ObjectKeys.ofOwner(needed.key()).topics() + ObjectKeys.partitionOf(needed.key()) + "/";
        for (NeededObject segment :
                segments(new ListingPages(folder), needed.topic()).reversed()) {
            boolean precedes = segment.endOffset() < needed.startOffset();
            if (frames.size() == chunk.getEnd() - chunk.getStart() || (precedes && frames.isEmpty())) {
                break;
            }
            if (segment.startOffset() <= needed.endOffset()) {
                int before = frames.size();
                StoredObjects.scan(store, segment.object(), entry -> {
                    if (entry.index() >= chunk.getStart() && entry.index() < chunk.getEnd()) {
                        frames.put(entry.index(), entry.frame());
                    }
                });
                if (precedes && frames.size() == before) {
                    break;
                }
            }
        }
        var content = new ByteArrayOutputStream();
        frames.values().forEach(content::writeBytes);
        return content.toByteArray();
    }

    /** Lists the tiered segments in the folder of one partition, by their offsets. */
    public List<NeededObject> segments(ListingPages folder, String topic) throws IOException {
        List<NeededObject> segments = new ArrayList<>();
        for (ObjectStore.Listed listed : StoredObjects.list(store, folder)) {
            ObjectKeys.SegmentKey.parse(listed.key())
                    .filter(segment -> segment.logKey().equals(listed.key()))
                    .map(segment -> StoredObjects.reference(listed.key(), listed.sizeBytes(), segment.checksum()))
                    .ifPresent(object -> segments.add(NeededObject.ofTiered(object, topic, 0)));
        }
        return segments;
    }
}
