package dev.balsa.junit;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A record for {@link Balsa#produce(String, java.util.List)}.
 *
 * @param key the key, or null
 * @param value the value, or null for a tombstone
 * @param partition the partition, or null to let the cluster choose
 * @param headers the headers
 */
public record NewRecord(
        @Nullable String key,
        @Nullable String value,
        @Nullable Integer partition,
        Map<String, String> headers) {
    /** Has no headers. */
    public NewRecord(@Nullable String key, @Nullable String value, @Nullable Integer partition) {
        this(key, value, partition, Map.of());
    }

    /** Lets the cluster choose the partition. */
    public NewRecord(@Nullable String key, @Nullable String value) {
        this(key, value, null);
    }
}
