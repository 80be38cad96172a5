package dev.balsa.client.serialization;

import java.nio.ByteBuffer;

/** Encoding: big-endian 32-bit integer. */
public final class IntegerSerializer implements Serializer<Integer> {
    @Override
    public byte[] serialize(String topic, Integer data) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(data).array();
    }
}
