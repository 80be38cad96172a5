package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;

/** Encoding: big-endian 64-bit IEEE 754. */
public final class DoubleDeserializer implements Deserializer<Double> {
    /** @throws SerializationException if the data has the wrong length */
    @Override
    public Double deserialize(String topic, byte[] data) {
        return FixedSize.check(data, Double.BYTES, "Double").getDouble();
    }
}
