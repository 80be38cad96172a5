package dev.balsa.broker.backup.restore;

import com.google.protobuf.ByteString;
import com.google.protobuf.Parser;
import dev.balsa.broker.backup.NeededObject;
import dev.balsa.broker.backup.ObjectRebuild;
import dev.balsa.broker.backup.SegmentRebuild;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.util.HexFormat;
import java.util.Optional;

/**
 * The stores of a restore: it reads the backup from the source, and stages what it rebuilds in the cluster's own store.
 * Blocks.
 *
 * @param staging the prefix of the staged objects
 * @param writes false if objects are only described instead of staged
 * @param root the backup's table of contents
 */
record RestoreStore(ObjectStore source, ObjectStore own, String staging, boolean writes, StoredObject root) {
    /** Returns the store that has the object. */
    ObjectStore of(StoredObject object) {
        return object.getKey().startsWith(staging) ? own : source;
    }

    <T> T read(StoredObject object, Parser<T> parser) throws IOException {
        return StoredObjects.read(of(object), object, parser);
    }

    /** The key depends on the content, so a repeated attempt finds the object. */
    StoredObject stage(String name, String suffix, byte[] content) throws IOException {
        String key = staging + name + "-" + HexFormat.of().toHexDigits(StoredObjects.checksum(content)) + suffix;
        try {
            return writes ? StoredObjects.write(own, key, content) : StoredObjects.describe(key, content);
        } catch (ObjectStoreException e) {
            throw e.isMissingOrCorrupt()
                    ? new ObjectStoreException(
                            ObjectStoreException.Kind.UNAVAILABLE, "the object store corrupted the upload of " + key, e)
                    : e;
        }
    }

    /** Stages a corrupt segment if chunks have all its entries. */
    Optional<StoredObject> rebuildSegment(String name, StoredObject segment) throws IOException {
        Optional<ObjectStore.Content> content = new SegmentRebuild(source).content(segment);
        StoredObject staged =
                segment.toBuilder().setKey(staging + name + ".log").build();
        if (writes && content.isPresent()) {
            StoredObjects.write(own, staged, content.get());
        }
        return content.map(_ -> staged);
    }

    /** Returns what is wrong with an object of the backup, unless another attempt or its second copy is intact. */
    Optional<String> findCorruption(StoredObject object, boolean reads) throws IOException {
        Optional<String> corruption = Optional.empty();
        for (StoredObject copy : StoredObjects.copies(object)) {
            if (StoredObjects.findCorruption(source, copy, reads).isEmpty()) {
                return Optional.empty();
            }
            requireReadable();
            Optional<String> again = StoredObjects.findCorruption(source, copy, reads);
            if (again.isEmpty()) {
                return again;
            }
            corruption = corruption.or(() -> again);
        }
        return corruption;
    }

    /** Fails if the whole backup is gone or the store serves no downloads, so that no object is given up for that. */
    void requireReadable() throws IOException {
        var _ = StoredObjects.read(source, root);
    }

    /** Copies a tiered object, and rebuilds an index that is corrupt. Keeps an intact copy. */
    void copy(StoredObject from, StoredObject to) throws IOException {
        if (StoredObjects.isIntact(own, to)) {
            return;
        }
        NeededObject needed = NeededObject.ofTiered(to, "", 0);
        if (needed.role() == NeededObject.Role.INDEX && !StoredObjects.isIntact(of(from), from)) {
            Optional<ByteString> index = new ObjectRebuild(own).content(needed);
            // Reads do without an index.
            if (index.isPresent()) {
                StoredObjects.write(own, to, index.get()::newInput);
            }
            return;
        }
        if (of(from).equals(own)) {
            StoredObjects.requirePresent(own, from);
            try {
                own.copy(from.getKey(), to.getKey());
            } catch (ObjectStoreException e) {
                // MinIO 2025-01-20 responds with 503 to every attempt to copy an object whose data has rotted.
                StoredObjects.verify(own, from);
                throw e;
            }
        } else {
            own.put(to.getKey(), to.getSizeBytes(), () -> StoredObjects.open(source, from));
        }
        if (!StoredObjects.isIntact(own, to)) {
            StoredObjects.verify(of(from), from);
            throw new ObjectStoreException(
                    ObjectStoreException.Kind.UNAVAILABLE, "the object store has corrupted the copy " + to.getKey());
        }
    }
}
