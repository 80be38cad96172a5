package dev.balsa.client.serialization;

import java.nio.ByteBuffer;

/** Copies a buffer's remaining bytes without changing its position. */
public final class ByteBufferSerializer implements Serializer<ByteBuffer> {
    @Override
    public byte[] serialize(String topic, ByteBuffer data) {
        byte[] bytes = new byte[data.remaining()];
        data.get(data.position(), bytes);
        return bytes;
    }
}
