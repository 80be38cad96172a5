package dev.balsa.client;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record header. Keys need not be unique.
 *
 * @param value may be null; not copied
 */
public record Header(String key, byte @Nullable [] value) {
    public Header(String key, byte @Nullable [] value) {
        // A compact constructor would lose @Nullable in the class file.
        this.key = Objects.requireNonNull(key, "a header key must not be null");
        this.value = value;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Header header && key.equals(header.key) && Arrays.equals(value, header.value);
    }

    @Override
    public int hashCode() {
        return Objects.hash(key, Arrays.hashCode(value));
    }

    @Override
    public String toString() {
        return key + "=" + (value == null ? "null" : value.length + " bytes");
    }
}
