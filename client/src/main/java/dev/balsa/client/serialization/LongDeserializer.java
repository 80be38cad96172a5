package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;

/** Encoding: big-endian 64-bit integer. */
public final class LongDeserializer implements Deserializer<Long> {
    /** @throws SerializationException if the data has the wrong length */
    @Override
    public Long deserialize(String topic, byte[] data) {
        return FixedSize.check(data, Long.BYTES, "Long").getLong();
    }
}
