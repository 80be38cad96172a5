package dev.balsa.log.io;

import java.net.URI;
import java.time.Duration;

/** Opens the stores of one URL scheme. Found with {@link java.util.ServiceLoader}. */
public interface ObjectStoreProvider {
    /**
     * @param url the query {@code as-of=TIME}, in ISO 8601, selects the objects as they were then, for reading only
     * @param endpoint the server's URL, or empty for the provider's default
     * @param region empty for the provider's default
     * @param isPathStyle whether the bucket is named in the path of a request instead of its host
     * @param timeout how long a request may make no progress
     */
    record Settings(URI url, String endpoint, String region, boolean isPathStyle, Duration timeout) {}

    String scheme();

    /** Neither blocks nor fails: the store connects in its first call. */
    ObjectStore open(Settings settings);
}
