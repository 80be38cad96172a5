package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;
import org.jspecify.annotations.Nullable;

/** Encoding: big-endian 64-bit integer. */
public final class LongDeserializer implements Deserializer<Long> {
    /** @throws SerializationException if the data has the wrong length */
    @Override
    public @Nullable Long deserialize(String topic, byte @Nullable [] data) {
        return data == null ? null : FixedSize.check(data, Long.BYTES, "Long").getLong();
    }
}
