package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;
import org.jspecify.annotations.Nullable;

/** Encoding: one byte, 1 for true and 0 for false. */
public final class BooleanDeserializer implements Deserializer<Boolean> {
    /** @throws SerializationException for any other data */
    @Override
    public @Nullable Boolean deserialize(String topic, byte @Nullable [] data) {
        if (data == null) {
            return null;
        }
        byte value = FixedSize.check(data, 1, "Boolean").get();
        if (value != 0 && value != 1) {
            throw new SerializationException("a Boolean is 0 or 1, not " + value);
        }
        return value == 1;
    }
}
