package dev.balsa.client.serialization;

import org.jspecify.annotations.Nullable;

/** Encoding: always null. */
public final class VoidSerializer implements Serializer<Void> {
    @Override
    public byte @Nullable [] serialize(String topic, @Nullable Void data) {
        return null;
    }
}
