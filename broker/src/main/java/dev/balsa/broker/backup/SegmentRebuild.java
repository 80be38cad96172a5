package dev.balsa.broker.backup;

import dev.balsa.broker.objectstore.ManifestListing;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.ScannedSegment;
import dev.balsa.log.SegmentFormat;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * Rebuilds a tiered segment from its index, which has its header, and from the chunks that backups had taken of its
 * entries before it was uploaded. Blocks, and holds one chunk in memory.
 */
public record SegmentRebuild(ObjectStore store) {
    private static final int MAX_BACKUPS = 100;

    /** Returns empty unless the result has the object's size and checksum. */
    public Optional<ObjectStore.Content> content(StoredObject segment) throws IOException {
        try {
            Optional<ScannedSegment.Outline> outline = outline(segment.getKey());
            if (outline.isEmpty()) {
                return Optional.empty();
            }
            NavigableMap<Long, NeededObject> chunks = chunks(segment.getKey(), outline.get());
            ObjectStore.Content content = () -> new Frames(outline.get(), chunks);
            var in = new CheckedInputStream(content.open(), new CRC32C());
            boolean isSame = in.transferTo(OutputStream.nullOutputStream()) == segment.getSizeBytes()
                    && (int) in.getChecksum().getValue() == segment.getChecksum();
            return isSame ? Optional.of(content) : Optional.empty();
        } catch (ObjectStoreException e) {
            if (e.isMissingOrCorrupt()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private Optional<ScannedSegment.Outline> outline(String key) throws IOException {
        for (ObjectStore.Listed listed : StoredObjects.list(store, key.substring(0, key.lastIndexOf('/') + 1))) {
            if (listed.key().startsWith(key.substring(0, key.lastIndexOf('.')) + "-")
                    && listed.key().endsWith(".idx")
                    && listed.sizeBytes() <= StoredObjects.MAX_BYTES) {
                return SegmentFormat.outline(StoredObjects.get(store, listed.key(), 0, (int) listed.sizeBytes()));
            }
        }
        return Optional.empty();
    }

    /** Returns the chunks with entries of the segment, by their end. An unreadable backup contributes none. */
    private NavigableMap<Long, NeededObject> chunks(String key, ScannedSegment.Outline outline) throws IOException {
        NavigableMap<Long, NeededObject> chunks = new TreeMap<>();
        List<String> manifests =
                ManifestListing.ofCluster(store, ObjectKeys.ofOwner(key)).keys().reversed();
        for (String manifest : manifests.subList(0, Math.min(manifests.size(), MAX_BACKUPS))) {
            try {
                BackupContents contents = StoredObjects.read(
                        store, StoredObjects.readManifest(store, manifest).getContents(), BackupContents.parser());
                NeededObject description = NeededObject.descriptions(contents).get(ObjectKeys.partitionOf(key));
                if (description != null) {
                    NeededObject.ofPartition(
                                    "", StoredObjects.read(store, description.object(), PartitionBackup.parser()))
                            .stream()
                            .filter(one -> one.role() == NeededObject.Role.ENTRIES
                                    && one.chunk().getEnd() > outline.firstIndex()
                                    && one.chunk().getStart() <= outline.lastIndex())
                            .forEach(one -> chunks.merge(one.chunk().getEnd(), one, SegmentRebuild::longer));
                }
            } catch (ObjectStoreException e) {
                if (!e.isMissingOrCorrupt() && e.kind() != ObjectStoreException.Kind.UNSUPPORTED_VERSION) {
                    throw e;
                }
            }
        }
        return chunks;
    }

    private static NeededObject longer(NeededObject one, NeededObject other) {
        return one.chunk().getStart() <= other.chunk().getStart() ? one : other;
    }

    /** The header and then the entries, up to the first one that no chunk has. */
    private final class Frames extends InputStream {
        private final NavigableMap<Long, NeededObject> chunks;
        private final long lastIndex;
        private ByteBuffer part;
        private long nextIndex;

        Frames(ScannedSegment.Outline outline, NavigableMap<Long, NeededObject> chunks) {
            this.chunks = chunks;
            this.lastIndex = outline.lastIndex();
            this.part = outline.header().duplicate();
            this.nextIndex = outline.firstIndex();
        }

        @Override
        public int read() throws IOException {
            return fill() ? Byte.toUnsignedInt(part.get()) : -1;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (length > 0 && !fill()) {
                return -1;
            }
            int count = Math.min(length, part.remaining());
            part.get(target, offset, count);
            return count;
        }

        private boolean fill() throws IOException {
            if (part.hasRemaining() || nextIndex > lastIndex) {
                return part.hasRemaining();
            }
            Optional<NeededObject> next = chunks.tailMap(nextIndex, false).values().stream()
                    .filter(one -> one.chunk().getStart() <= nextIndex)
                    .findFirst();
            if (next.isPresent()) {
                part = ByteBuffer.wrap(StoredObjects.read(store, next.get().object()));
                for (int at = 0; at < part.limit(); ) {
                    EntryHeader header = EntryHeader.read(part, at);
                    if (header.index() > lastIndex) {
                        part.limit(at);
                    } else if (header.index() < nextIndex) {
                        part.position(at + header.lengthBytes());
                    }
                    at += header.lengthBytes();
                }
                nextIndex = next.get().chunk().getEnd();
            }
            return part.hasRemaining();
        }
    }
}
