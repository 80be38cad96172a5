package dev.balsa.broker.objectstore;

/**
 * A broker's use of the object store since it started.
 *
 * @param errors requests that failed or timed out; a missing object is not counted
 * @param failure why the store is not usable or the latest request failed; otherwise empty
 */
public record ObjectStoreStats(long requests, long errors, long bytesRead, long bytesWritten, String failure) {
    public static final ObjectStoreStats NONE = new ObjectStoreStats(0, 0, 0, 0, "");
}
