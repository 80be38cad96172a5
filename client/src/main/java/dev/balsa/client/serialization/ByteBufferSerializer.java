package dev.balsa.client.serialization;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Copies a buffer's remaining bytes without changing its position. */
public final class ByteBufferSerializer implements Serializer<ByteBuffer> {
    @Override
    public byte @Nullable [] serialize(String topic, @Nullable ByteBuffer data) {
        if (data == null) {
            return null;
        }
        byte[] bytes = new byte[data.remaining()];
        data.get(data.position(), bytes);
        return bytes;
    }
}
