package dev.balsa.client.serialization;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encoding: big-endian 32-bit IEEE 754. */
public final class FloatSerializer implements Serializer<Float> {
    @Override
    public byte @Nullable [] serialize(String topic, @Nullable Float data) {
        return data == null
                ? null
                : ByteBuffer.allocate(Float.BYTES).putFloat(data).array();
    }
}
