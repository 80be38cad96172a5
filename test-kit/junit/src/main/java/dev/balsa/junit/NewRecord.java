package dev.balsa.junit;

import org.jspecify.annotations.Nullable;

/**
 * A record for {@link Balsa#produce(String, java.util.List)}.
 *
 * @param key the key, or null
 * @param value the value, or null for a tombstone
 * @param partition the partition, or null to let the cluster choose
 */
public record NewRecord(
        @Nullable String key,
        @Nullable String value,
        @Nullable Integer partition) {
    /** Lets the cluster choose the partition. */
    public NewRecord(@Nullable String key, @Nullable String value) {
        this(key, value, null);
    }
}
