package dev.balsa.client.serialization;

import java.nio.ByteBuffer;

/** Encoding: big-endian 16-bit integer. */
public final class ShortSerializer implements Serializer<Short> {
    @Override
    public byte[] serialize(String topic, Short data) {
        return ByteBuffer.allocate(Short.BYTES).putShort(data).array();
    }
}
