package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;
import org.jspecify.annotations.Nullable;

/** Encoding: big-endian 16-bit integer. */
public final class ShortDeserializer implements Deserializer<Short> {
    /** @throws SerializationException if the data has the wrong length */
    @Override
    public @Nullable Short deserialize(String topic, byte @Nullable [] data) {
        return data == null ? null : FixedSize.check(data, Short.BYTES, "Short").getShort();
    }
}
