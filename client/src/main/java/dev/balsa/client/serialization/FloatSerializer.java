package dev.balsa.client.serialization;

import java.nio.ByteBuffer;

/** Encoding: big-endian 32-bit IEEE 754. */
public final class FloatSerializer implements Serializer<Float> {
    @Override
    public byte[] serialize(String topic, Float data) {
        return ByteBuffer.allocate(Float.BYTES).putFloat(data).array();
    }
}
