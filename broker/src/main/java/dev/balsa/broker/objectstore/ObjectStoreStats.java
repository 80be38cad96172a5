package dev.balsa.broker.objectstore;

import java.util.Optional;

/**
 * A broker's use of the object store since it started.
 *
 * @param errors requests that failed or timed out, except for a missing object or a rejected deletion or lock
 * @param failure why the store is not usable or the latest request failed; otherwise empty
 * @param readsFail whether the failure affects reads, and not only uploads and listings
 * @param rejectedDeletion present until a deletion in the same folder has succeeded
 */
public record ObjectStoreStats(
        long requests,
        long errors,
        long bytesRead,
        long bytesWritten,
        String failure,
        boolean readsFail,
        Optional<Rejection> rejectedDeletion) {
    public static final ObjectStoreStats NONE = new ObjectStoreStats(0, 0, 0, 0, "", false, Optional.empty());

    /** @param probeKey a key without an object, whose deletion shows whether the rejection lasts */
    public record Rejection(String probeKey, String message) {}
}
