package dev.balsa.client.serialization;

import java.nio.ByteBuffer;

/** Encoding: big-endian 64-bit IEEE 754. */
public final class DoubleSerializer implements Serializer<Double> {
    @Override
    public byte[] serialize(String topic, Double data) {
        return ByteBuffer.allocate(Double.BYTES).putDouble(data).array();
    }
}
