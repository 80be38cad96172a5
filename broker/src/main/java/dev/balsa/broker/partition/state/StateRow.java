package dev.balsa.broker.partition.state;

import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One row of a partition's saved state. Immutable.
 *
 * @param tag names the table, from 1 to 127; see {@link StateSection}
 * @param key unique within the table. The store orders keys as unsigned numbers.
 * @param encoder encodes an immutable value on any thread, so that the event loop copies nothing; null in a change
 *     that removes the row
 */
public record StateRow(int tag, long key, @Nullable Supplier<byte[]> encoder) {
    public static StateRow of(int tag, long key, byte[] value) {
        return new StateRow(tag, key, () -> value);
    }

    public static StateRow removal(int tag, long key) {
        return new StateRow(tag, key, null);
    }

    public boolean isRemoval() {
        return encoder == null;
    }

    public byte[] value() {
        return Objects.requireNonNull(encoder, "a removal has no value").get();
    }
}
