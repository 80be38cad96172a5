package dev.balsa.broker.objectstore;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.io.ObjectStoreException;

/** Translates the exceptions of {@link ObjectStorage} for clients. */
public final class ObjectStoreFailures {
    private ObjectStoreFailures() {}

    /** Looks through wrappers. An exception of another type is reported as retriable. */
    public static Failure of(Throwable error) {
        return switch (error) {
            case FailureException failed -> failed.failure();
            case ObjectStoreException failed -> Failure.of(reason(failed.kind()), String.valueOf(failed.getMessage()));
            default ->
                error.getCause() != null
                        ? of(error.getCause())
                        : Failure.of(ErrorReason.OBJECT_STORE_UNAVAILABLE, "work on the object store failed: " + error);
        };
    }

    /** Whether the store has failed the requests for one object, and served others. */
    public static boolean isUnreadable(Throwable error) {
        return error instanceof ObjectStoreException failed
                ? failed.kind() == ObjectStoreException.Kind.UNREADABLE
                : error.getCause() != null && isUnreadable(error.getCause());
    }

    private static ErrorReason reason(ObjectStoreException.Kind kind) {
        return switch (kind) {
            case UNAVAILABLE, UNREADABLE -> ErrorReason.OBJECT_STORE_UNAVAILABLE;
            case MISCONFIGURED -> ErrorReason.OBJECT_STORE_NOT_CONFIGURED;
            case NOT_FOUND, CORRUPT -> ErrorReason.OBJECT_CORRUPT;
            case UNSUPPORTED_VERSION -> ErrorReason.UNSUPPORTED_VERSION;
        };
    }
}
