package dev.balsa.broker.objectstore;

import java.util.Optional;

/**
 * A broker's use of the object store since it started.
 *
 * @param errors requests that failed or timed out, except for a missing object or a rejected deletion or lock
 * @param outage present if the store is not usable or the latest request failed
 * @param rejectedDeletion present until a deletion in the same folder has succeeded
 */
public record ObjectStoreStats(
        long requests,
        long errors,
        long bytesRead,
        long bytesWritten,
        Optional<Outage> outage,
        Optional<Rejection> rejectedDeletion) {
    public static final ObjectStoreStats NONE = new ObjectStoreStats(0, 0, 0, 0, Optional.empty(), Optional.empty());

    /** @param affectsReads false if only uploads and listings fail */
    public record Outage(String message, boolean affectsReads) {}

    /** @param probeKey a key without an object, whose deletion shows whether the rejection lasts */
    public record Rejection(String probeKey, String message) {}
}
