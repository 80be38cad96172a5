package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;

/** Encoding: big-endian 32-bit IEEE 754. */
public final class FloatDeserializer implements Deserializer<Float> {
    /** @throws SerializationException if the data has the wrong length */
    @Override
    public Float deserialize(String topic, byte[] data) {
        return FixedSize.check(data, Float.BYTES, "Float").getFloat();
    }
}
