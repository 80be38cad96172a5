package dev.balsa.broker.objectstore;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.log.io.ObjectStoreException.Kind;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.PartitionBackupSummary;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.internal.v1.TopicBackup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Writes and reads checksummed objects. The methods block, so call them in a task of {@link ObjectStorage}. They throw
 * {@link ObjectStoreException} of the kind NOT_FOUND for a missing object, and CORRUPT for a damaged one.
 */
public final class StoredObjects {
    public static final int MANIFEST_VERSION = 1;

    /** The largest object that is written from memory or read into it. */
    public static final int MAX_BYTES = 256 << 20;

    private static final int MAX_MANIFEST_BYTES = 16 << 20;
    private static final int CHUNK_BYTES = 4 << 20;

    private StoredObjects() {}

    /** Returns the CRC32C. */
    public static int checksum(byte[] content) {
        CRC32C crc = new CRC32C();
        crc.update(content);
        return (int) crc.getValue();
    }

    public static StoredObject describe(String key, byte[] content) {
        return StoredObject.newBuilder()
                .setKey(key)
                .setSizeBytes(content.length)
                .setChecksum(checksum(content))
                .build();
    }

    /**
     * Uploads an object and reads it back. An intact object is not overwritten, because some servers lose it if the
     * upload is interrupted.
     */
    public static StoredObject write(ObjectStore store, String key, byte[] content) throws IOException {
        if (content.length > MAX_BYTES) {
            throw new IOException("the object " + key + " exceeds the limit of " + MAX_BYTES + " bytes");
        }
        StoredObject object = describe(key, content);
        if (!isIntact(store, object)) {
            store.put(key, content);
            verify(store, object);
        }
        return object;
    }

    public static byte[] read(ObjectStore store, StoredObject object) throws IOException {
        requireValid(object, MAX_BYTES);
        byte[] content = store.get(object.getKey(), 0, (int) object.getSizeBytes() + 1);
        if (content.length != object.getSizeBytes() || checksum(content) != object.getChecksum()) {
            throw damaged(object.getKey());
        }
        return content;
    }

    public static <T> T read(ObjectStore store, StoredObject object, Parser<T> parser) throws IOException {
        return parse(object.getKey(), read(store, object), parser);
    }

    /** Reads an object of any size in parts, and checks its size and checksum. */
    public static void verify(ObjectStore store, StoredObject object) throws IOException {
        requireValid(object, Long.MAX_VALUE);
        if (!matches(store, object)) {
            throw damaged(object.getKey());
        }
    }

    /** Like {@link #verify}, but returns false for a missing or damaged object. */
    public static boolean isIntact(ObjectStore store, StoredObject object) throws IOException {
        return store.head(object.getKey()).orElse(-1) == object.getSizeBytes() && matches(store, object);
    }

    private static boolean matches(ObjectStore store, StoredObject object) throws IOException {
        CRC32C crc = new CRC32C();
        long position = 0;
        byte[] part;
        do {
            part = store.get(object.getKey(), position, CHUNK_BYTES);
            crc.update(part);
            position += part.length;
        } while (part.length == CHUNK_BYTES && position <= object.getSizeBytes());
        return position == object.getSizeBytes() && (int) crc.getValue() == object.getChecksum();
    }

    /** Returns all pages of a listing, sorted by key. */
    public static List<ObjectStore.Listed> list(ObjectStore store, String prefix) throws IOException {
        List<ObjectStore.Listed> objects = new ArrayList<>();
        String token = "";
        do {
            ObjectStore.Page page = store.list(prefix, token);
            objects.addAll(page.objects());
            token = page.nextToken();
        } while (!token.isEmpty());
        objects.sort(Comparator.comparing(ObjectStore.Listed::key));
        return objects;
    }

    /** Writes the message with the current format version, followed by its CRC32C. */
    public static void writeManifest(ObjectStore store, String key, BackupManifest manifest) throws IOException {
        byte[] message =
                manifest.toBuilder().setFormatVersion(MANIFEST_VERSION).build().toByteArray();
        write(
                store,
                key,
                ByteBuffer.allocate(message.length + Integer.BYTES)
                        .put(message)
                        .putInt(checksum(message))
                        .array());
    }

    public static BackupManifest readManifest(ObjectStore store, String key) throws IOException {
        byte[] content = store.get(key, 0, MAX_MANIFEST_BYTES);
        byte[] message = Arrays.copyOf(content, Math.max(0, content.length - Integer.BYTES));
        if (message.length == 0 || ByteBuffer.wrap(content).getInt(message.length) != checksum(message)) {
            throw damaged(key);
        }
        BackupManifest manifest = parse(key, message, BackupManifest.parser());
        if (manifest.getFormatVersion() > MANIFEST_VERSION) {
            throw new ObjectStoreException(
                    Kind.CORRUPT,
                    "the manifest " + key + " has format version " + manifest.getFormatVersion()
                            + "; use the version of Balsa that wrote it, or a later one");
        }
        return manifest;
    }

    /** Returns the keys of the manifests of all clusters, sorted. */
    public static List<String> manifestKeys(ObjectStore store) throws IOException {
        return list(store, ObjectKeys.MANIFESTS).stream()
                .map(ObjectStore.Listed::key)
                .filter(key -> key.endsWith(".manifest"))
                .toList();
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

    private static ObjectStoreException damaged(String key) {
        return new ObjectStoreException(Kind.CORRUPT, "the object " + key + " has a wrong size or checksum");
    }
}
