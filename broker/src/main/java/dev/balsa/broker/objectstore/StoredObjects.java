package dev.balsa.broker.objectstore;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.balsa.log.ScannedSegment;
import dev.balsa.log.SegmentFormat;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreException.Kind;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.PartitionBackupSummary;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.internal.v1.TopicBackup;
import dev.balsa.raft.log.Entry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Writes and reads checksummed objects. The methods block, so call them in a task of {@link ObjectStorage}. They throw
 * an {@link ObjectStoreException} for which {@link ObjectStoreException#isMissingOrCorrupt} is true if an object is
 * missing, corrupt or unreadable. An object that has {@linkplain ObjectKeys#otherCopy two copies} is written to both,
 * and read from either.
 */
public final class StoredObjects {
    public static final int MANIFEST_VERSION = 6;

    /** The largest object that is written from memory or read into it. */
    public static final int MAX_BYTES = 256 << 20;

    private static final int MAX_MANIFEST_BYTES = 16 << 20;

    private static final int MAX_ATTEMPTS = 3;

    private interface Call<T> {
        T run(String key) throws IOException;
    }

    private StoredObjects() {}

    /** Returns the CRC32C. */
    public static int checksum(byte[] content) {
        CRC32C crc = new CRC32C();
        crc.update(content);
        return (int) crc.getValue();
    }

    public static StoredObject describe(String key, byte[] content) {
        return reference(key, content.length, checksum(content));
    }

    public static StoredObject reference(String key, long sizeBytes, int checksum) {
        return StoredObject.newBuilder()
                .setKey(key)
                .setSizeBytes(sizeBytes)
                .setChecksum(checksum)
                .build();
    }

    /** Returns the object and, if it has one, its second copy. */
    public static List<StoredObject> copies(StoredObject object) {
        return ObjectKeys.otherCopy(object.getKey())
                .map(key -> List.of(object, object.toBuilder().setKey(key).build()))
                .orElse(List.of(object));
    }

    /** Uploads an object and reads it back. */
    public static StoredObject write(ObjectStore store, String key, byte[] content) throws IOException {
        if (content.length > MAX_BYTES) {
            throw new IOException("the object " + key + " exceeds the limit of " + MAX_BYTES + " bytes");
        }
        StoredObject object = describe(key, content);
        for (StoredObject copy : copies(object)) {
            write(store, copy, () -> new ByteArrayInputStream(content));
        }
        return object;
    }

    /**
     * Uploads one copy of any size, and reads it back. An intact object is not overwritten, because some servers lose
     * it if the upload is interrupted.
     */
    public static void write(ObjectStore store, StoredObject object, ObjectStore.Content content) throws IOException {
        if (!isIntact(store, object)) {
            store.put(object.getKey(), object.getSizeBytes(), content);
            verify(store, object);
        }
    }

    public static byte[] read(ObjectStore store, StoredObject object) throws IOException {
        requireValid(object, MAX_BYTES);
        return fromEitherCopy(object.getKey(), key -> {
            byte[] content = get(store, key, 0, (int) object.getSizeBytes() + 1);
            if (content.length != object.getSizeBytes() || checksum(content) != object.getChecksum()) {
                throw corrupt(key);
            }
            return content;
        });
    }

    public static <T> T read(ObjectStore store, StoredObject object, Parser<T> parser) throws IOException {
        return parse(object.getKey(), read(store, object), parser);
    }

    private static <T> T fromEitherCopy(String key, Call<T> read) throws IOException {
        try {
            return read.run(key);
        } catch (ObjectStoreException first) {
            Optional<String> other = ObjectKeys.otherCopy(key);
            if (!first.isMissingOrCorrupt() || other.isEmpty()) {
                throw first;
            }
            try {
                return read.run(other.get());
            } catch (ObjectStoreException second) {
                throw second.kind() == Kind.NOT_FOUND || second.kind() == Kind.CORRUPT ? first : second;
            }
        }
    }

    /** Like {@link ObjectStore#get}, but tells an unreadable object from a failed store. */
    public static byte[] get(ObjectStore store, String key, long position, int length) throws IOException {
        return persistently(store, key, _ -> store.get(key, position, length));
    }

    /**
     * MinIO 2025-01-20 responds to HEAD with 200 for an object whose data has rotted, and to GET with 503 or a body
     * that ends early. Only a request for another key shows that the store as a whole works.
     */
    private static <T> T persistently(ObjectStore store, String key, Call<T> call) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return call.run(key);
            } catch (ObjectStoreException e) {
                if (e.isMissingOrCorrupt()) {
                    throw e;
                }
                var _ = store.head(ObjectKeys.CLUSTERS + "probe");
                if (attempt == MAX_ATTEMPTS) {
                    throw new ObjectStoreException(
                            Kind.UNREADABLE, "the object " + key + " cannot be read (" + e.getMessage() + ")", e);
                }
            }
        }
    }

    /** Checks that one copy exists with its size. */
    public static void requirePresent(ObjectStore store, StoredObject object) throws IOException {
        requireValid(object, Long.MAX_VALUE);
        OptionalLong size = persistently(store, object.getKey(), store::head);
        if (size.orElseThrow(() -> ObjectStoreException.notFound(object.getKey())) != object.getSizeBytes()) {
            throw corrupt(object.getKey());
        }
    }

    /** Reads one copy of any size in parts, and checks its size and checksum. */
    public static void verify(ObjectStore store, StoredObject object) throws IOException {
        requireValid(object, Long.MAX_VALUE);
        open(store, object).transferTo(OutputStream.nullOutputStream());
    }

    /** Like {@link #verify}, but returns false for a missing or corrupt object. */
    public static boolean isIntact(ObjectStore store, StoredObject object) throws IOException {
        return findCorruption(store, object, /* reads= */ true).isEmpty();
    }

    /**
     * Returns what is wrong with one copy.
     *
     * @param reads false to check only that it exists with its size
     */
    public static Optional<String> findCorruption(ObjectStore store, StoredObject object, boolean reads)
            throws IOException {
        try {
            requirePresent(store, object);
            if (reads) {
                verify(store, object);
            }
            return Optional.empty();
        } catch (ObjectStoreException e) {
            if (!e.isMissingOrCorrupt()) {
                throw e;
            }
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Streams one copy, which needs no closing. The stream fails before its last part if the object is corrupt. */
    public static InputStream open(ObjectStore store, StoredObject object) {
        return new ObjectStream(store, object);
    }

    /** Reads and verifies the records of a tiered segment. */
    public static ScannedSegment scan(ObjectStore store, StoredObject segment, Consumer<Entry> visitor)
            throws IOException {
        try {
            return SegmentFormat.scan(open(store, segment), segment.getSizeBytes(), visitor);
        } catch (CorruptEntryException e) {
            throw new ObjectStoreException(
                    Kind.CORRUPT, "the object " + segment.getKey() + " is corrupt (" + e.getMessage() + ")", e);
        }
    }

    /** Returns all pages of a listing, sorted by key. */
    public static List<ObjectStore.Listed> list(ObjectStore store, String prefix) throws IOException {
        return list(store, new ListingPages(prefix));
    }

    /** Returns the remaining pages of a listing, sorted by key. */
    public static List<ObjectStore.Listed> list(ObjectStore store, ListingPages pages) throws IOException {
        Map<String, ObjectStore.Listed> objects = new TreeMap<>();
        while (pages.hasNext()) {
            pages.next(store).forEach(object -> objects.put(object.key(), object));
        }
        return List.copyOf(objects.values());
    }

    /** Returns the message with the current format version, followed by its CRC32C. */
    public static byte[] encode(BackupManifest manifest) {
        byte[] message =
                manifest.toBuilder().setFormatVersion(MANIFEST_VERSION).build().toByteArray();
        return ByteBuffer.allocate(message.length + Integer.BYTES)
                .put(message)
                .putInt(checksum(message))
                .array();
    }

    public static void writeManifest(ObjectStore store, String key, BackupManifest manifest) throws IOException {
        write(store, key, encode(manifest));
    }

    public static BackupManifest readManifest(ObjectStore store, String key) throws IOException {
        BackupManifest manifest = fromEitherCopy(key, copy -> {
            byte[] content = get(store, copy, 0, MAX_MANIFEST_BYTES);
            byte[] message = Arrays.copyOf(content, Math.max(0, content.length - Integer.BYTES));
            if (message.length == 0 || ByteBuffer.wrap(content).getInt(message.length) != checksum(message)) {
                throw corrupt(copy);
            }
            return parse(copy, message, BackupManifest.parser());
        });
        if (manifest.getFormatVersion() != MANIFEST_VERSION) {
            throw new ObjectStoreException(
                    Kind.UNSUPPORTED_VERSION,
                    "the manifest " + key + " has format version " + manifest.getFormatVersion()
                            + ", but this version of Balsa reads only " + MANIFEST_VERSION
                            + "; restore the backup with the version that wrote it");
        }
        return manifest;
    }

    /** Deletes both copies. */
    public static void deleteManifest(ObjectStore store, String key) throws IOException {
        store.delete(ObjectKeys.otherCopy(key).orElseThrow());
        store.delete(key);
    }

    /** Visits every object that a backup needs, except its manifest. Makes one request per partition. */
    public static void walk(ObjectStore store, BackupManifest manifest, Consumer<StoredObject> visitor)
            throws IOException {
        visitor.accept(manifest.getContents());
        BackupContents contents = read(store, manifest.getContents(), BackupContents.parser());
        if (contents.hasMetadata()) {
            visitor.accept(contents.getMetadata());
        }
        contents.getGroupsList().forEach(visitor);
        contents.getTransactionsList().forEach(visitor);
        for (TopicBackup topic : contents.getTopicsList()) {
            for (PartitionBackupSummary partition : topic.getPartitionsList()) {
                visitor.accept(partition.getDescription());
                read(store, partition.getDescription(), PartitionBackup.parser())
                        .getObjectsList()
                        .forEach(visitor);
            }
        }
    }

    private static <T> T parse(String key, byte[] content, Parser<T> parser) throws ObjectStoreException {
        try {
            return parser.parseFrom(content);
        } catch (InvalidProtocolBufferException e) {
            throw new ObjectStoreException(Kind.CORRUPT, "the object " + key + " is malformed", e);
        }
    }

    private static void requireValid(StoredObject object, long maxBytes) throws ObjectStoreException {
        if (!ObjectStore.isKey(object.getKey()) || object.getSizeBytes() < 0 || object.getSizeBytes() > maxBytes) {
            throw new ObjectStoreException(Kind.CORRUPT, "a reference to an object has an invalid key or size");
        }
    }

    static ObjectStoreException corrupt(String key) {
        return new ObjectStoreException(Kind.CORRUPT, "the object " + key + " has a wrong size or checksum");
    }
}
