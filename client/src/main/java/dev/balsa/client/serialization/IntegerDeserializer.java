package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;

/** Encoding: big-endian 32-bit integer. */
public final class IntegerDeserializer implements Deserializer<Integer> {
    /** @throws SerializationException if the data has the wrong length */
    @Override
    public Integer deserialize(String topic, byte[] data) {
        return FixedSize.check(data, Integer.BYTES, "Integer").getInt();
    }
}
