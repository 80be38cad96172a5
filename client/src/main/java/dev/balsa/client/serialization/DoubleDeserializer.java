package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;
import org.jspecify.annotations.Nullable;

/** Encoding: big-endian 64-bit IEEE 754. */
public final class DoubleDeserializer implements Deserializer<Double> {
    /** @throws SerializationException if the data has the wrong length */
    @Override
    public @Nullable Double deserialize(String topic, byte @Nullable [] data) {
        return data == null
                ? null
                : FixedSize.check(data, Double.BYTES, "Double").getDouble();
    }
}
