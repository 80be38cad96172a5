package dev.balsa.client.serialization;

import org.jspecify.annotations.Nullable;

/** Passes byte arrays through unchanged. */
public final class ByteArraySerializer implements Serializer<byte[]> {
    @Override
    public byte @Nullable [] serialize(String topic, byte @Nullable [] data) {
        return data;
    }
}
