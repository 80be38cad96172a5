package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;
import org.jspecify.annotations.Nullable;

/** Encoding: big-endian 32-bit integer. */
public final class IntegerDeserializer implements Deserializer<Integer> {
    /** @throws SerializationException if the data has the wrong length */
    @Override
    public @Nullable Integer deserialize(String topic, byte @Nullable [] data) {
        return data == null
                ? null
                : FixedSize.check(data, Integer.BYTES, "Integer").getInt();
    }
}
