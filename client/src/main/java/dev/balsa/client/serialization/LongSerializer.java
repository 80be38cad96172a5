package dev.balsa.client.serialization;

import java.nio.ByteBuffer;

/** Encoding: big-endian 64-bit integer. */
public final class LongSerializer implements Serializer<Long> {
    @Override
    public byte[] serialize(String topic, Long data) {
        return ByteBuffer.allocate(Long.BYTES).putLong(data).array();
    }
}
