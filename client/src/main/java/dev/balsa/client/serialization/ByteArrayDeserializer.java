package dev.balsa.client.serialization;

import org.jspecify.annotations.Nullable;

/** Passes byte arrays through unchanged. */
public final class ByteArrayDeserializer implements Deserializer<byte[]> {
    @Override
    public byte @Nullable [] deserialize(String topic, byte @Nullable [] data) {
        return data;
    }
}
