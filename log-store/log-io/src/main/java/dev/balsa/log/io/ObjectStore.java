package dev.balsa.log.io;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * A store of immutable objects, such as an S3 bucket. Keys are relative paths of ASCII letters, digits and {@code ._-}.
 * Thread-safe. Every method blocks, and reports a fault of the store as {@link ObjectStoreException}. A write or
 * deletion that has failed may still take effect, at any later time.
 */
public interface ObjectStore extends AutoCloseable {
    int PAGE_OBJECTS = 1_000;

    /** No element of a key starts with a dot. */
    Pattern KEY = Pattern.compile("[\\w-][\\w.-]*+(?:/[\\w-][\\w.-]*+)*+");

    /** The content of an upload, which the store may read several times. */
    interface Content {
        InputStream open() throws IOException;
    }

    /** An element of a listing. */
    record Listed(String key, long sizeBytes) {}

    /**
     * A part of a listing, in any order.
     *
     * @param objects can be empty although more pages follow
     * @param nextToken empty on the last page
     * @param isDoubtful whether the bucket may be versioned and its versions must not be listed. Delete markers then
     *     hide objects on some servers.
     */
    record Page(List<Listed> objects, String nextToken, boolean isDoubtful) {
        public Page(List<Listed> objects, String nextToken) {
            this(objects, nextToken, false);
        }
    }

    /**
     * The retention of S3 Object Lock, during which a version of an object cannot be removed.
     *
     * @param until by the server's clock
     * @param isCompliance false for governance mode, which privileged users can bypass
     */
    record Lock(Instant until, boolean isCompliance) {}

    /** Creates or replaces an object. An exception of {@code content} is rethrown unchanged. */
    void put(String key, long sizeBytes, Content content) throws IOException;

    default void put(String key, byte[] content) throws IOException {
        put(key, content.length, () -> new ByteArrayInputStream(content));
    }

    /** Returns {@code length} bytes from {@code position}, or fewer, even none, if the object ends before. */
    byte[] get(String key, long position, int length) throws IOException;

    /**
     * Like {@link #get(String, long, int)}, for a caller that has to tell a slow download from a stalled one.
     *
     * @param onProgress called on any thread after each part that arrives, if the store can observe that
     */
    default byte[] get(String key, long position, int length, Runnable onProgress) throws IOException {
        return get(key, position, length);
    }

    /** Returns the size in bytes; empty if the object does not exist. */
    OptionalLong head(String key) throws IOException;

    /** Copies an object within the store. The copy is independent of the original. */
    void copy(String fromKey, String toKey) throws IOException;

    /**
     * Lists up to 1,000 objects at any depth below a prefix.
     *
     * @param prefix ends with a slash
     * @param token empty for the first page
     */
    Page list(String prefix, String token) throws IOException;

    /** Succeeds also if the object does not exist. */
    void delete(String key) throws IOException;

    /** How much can be added without harm to others that use the same space; {@link Long#MAX_VALUE} if unknown. */
    default long spareBytes() throws IOException {
        return Long.MAX_VALUE;
    }

    /** Whether the store keeps the earlier versions of overwritten and deleted objects. */
    default boolean isVersioned() throws IOException {
        return false;
    }

    /** For how long the store locks new objects; zero if it does not. */
    default Duration defaultRetention() throws IOException {
        return Duration.ZERO;
    }

    /** Returns the lock of an object, which may have expired. For a missing object it may fail with NOT_FOUND. */
    default Optional<Lock> lock(String key) throws IOException {
        return Optional.empty();
    }

    /** Locks an object, or extends its lock in the same mode. Fails with MISCONFIGURED if the store rejects that. */
    default void setLock(String key, Lock lock) throws IOException {
        throw new ObjectStoreException(ObjectStoreException.Kind.MISCONFIGURED, "the object store cannot lock objects");
    }

    @Override
    default void close() {}

    static boolean isKey(String key) {
        return key.length() <= 1_024 && KEY.matcher(key).matches();
    }

    /** @throws IllegalArgumentException if the key is invalid */
    static String requireKey(String key) {
        if (!isKey(key)) {
            throw new IllegalArgumentException("'" + key + "' is not the key of an object");
        }
        return key;
    }

    /** The time for a step that handles this many bytes without visible progress: one more timeout per 32 MiB. */
    static Duration timeoutFor(long bytes, Duration timeout) {
        return timeout.multipliedBy(1 + bytes / (32 << 20));
    }
}
