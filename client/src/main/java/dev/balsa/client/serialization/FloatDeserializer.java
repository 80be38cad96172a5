package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;
import org.jspecify.annotations.Nullable;

/** Encoding: big-endian 32-bit IEEE 754. */
public final class FloatDeserializer implements Deserializer<Float> {
    /** @throws SerializationException if the data has the wrong length */
    @Override
    public @Nullable Float deserialize(String topic, byte @Nullable [] data) {
        return data == null ? null : FixedSize.check(data, Float.BYTES, "Float").getFloat();
    }
}
