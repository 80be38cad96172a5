package dev.balsa.log.io;

import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A fault of an {@link ObjectStore} or of an object in it. The message is fit for clients and holds no secret. */
public final class ObjectStoreException extends IOException {
    /** What the caller can conclude. */
    public enum Kind {
        /** A timeout, or an error of the network or the server. A retry may succeed. */
        UNAVAILABLE,
        /** There is no such bucket or directory, or access is denied. Says nothing about any object. */
        MISCONFIGURED,
        /** The store works and lacks the object. */
        NOT_FOUND,
        /** The object has a wrong size or checksum. */
        CORRUPT,
        /** The store keeps failing the requests for one object, and serves others. The object may be corrupt. */
        UNREADABLE,
        /** The object is intact, but has a format version that this build cannot read. */
        UNSUPPORTED_VERSION
    }

    private final Kind kind;

    public ObjectStoreException(Kind kind, String message) {
        this(kind, message, null);
    }

    public ObjectStoreException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public static ObjectStoreException notFound(String key) {
        return new ObjectStoreException(Kind.NOT_FOUND, "the object " + key + " is missing from the object store");
    }

    public static ObjectStoreException timedOut(String url, Duration timeout) {
        return new ObjectStoreException(
                Kind.UNAVAILABLE,
                "the object store " + url + " did not respond within " + timeout.toMillis()
                        + " ms; check the store, or raise object.store.timeout.ms");
    }

    /** Whether the fault concerns one object, which is missing, corrupt or unreadable, and not the store. */
    public boolean isMissingOrCorrupt() {
        return kind == Kind.NOT_FOUND || kind == Kind.CORRUPT || kind == Kind.UNREADABLE;
    }

    public Kind kind() {
        return kind;
    }
}
