package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;

/** Encoding: big-endian 16-bit integer. */
public final class ShortDeserializer implements Deserializer<Short> {
    /** @throws SerializationException if the data has the wrong length */
    @Override
    public Short deserialize(String topic, byte[] data) {
        return FixedSize.check(data, Short.BYTES, "Short").getShort();
    }
}
