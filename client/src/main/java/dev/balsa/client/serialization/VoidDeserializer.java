package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;
import org.jspecify.annotations.Nullable;

/** Encoding: always null. */
public final class VoidDeserializer implements Deserializer<Void> {
    /** @throws SerializationException for any other data */
    @Override
    public @Nullable Void deserialize(String topic, byte @Nullable [] data) {
        if (data == null) {
            return null;
        }
        throw new SerializationException("a Void must be null, not " + data.length + " bytes");
    }
}
