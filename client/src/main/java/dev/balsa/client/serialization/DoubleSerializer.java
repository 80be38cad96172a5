package dev.balsa.client.serialization;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encoding: big-endian 64-bit IEEE 754. */
public final class DoubleSerializer implements Serializer<Double> {
    @Override
    public byte @Nullable [] serialize(String topic, @Nullable Double data) {
        return data == null
                ? null
                : ByteBuffer.allocate(Double.BYTES).putDouble(data).array();
    }
}
