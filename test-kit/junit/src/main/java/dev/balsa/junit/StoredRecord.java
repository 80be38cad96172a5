package dev.balsa.junit;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A committed record.
 *
 * @param partition the partition
 * @param offset the offset
 * @param key the key as UTF-8 text, or null
 * @param value the value as UTF-8 text, or null
 * @param headers the headers, as UTF-8 text
 */
public record StoredRecord(
        int partition,
        long offset,
        @Nullable String key,
        @Nullable String value,
        Map<String, String> headers) {}
