package dev.balsa.client.serialization;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encoding: big-endian 32-bit integer. */
public final class IntegerSerializer implements Serializer<Integer> {
    @Override
    public byte @Nullable [] serialize(String topic, @Nullable Integer data) {
        return data == null
                ? null
                : ByteBuffer.allocate(Integer.BYTES).putInt(data).array();
    }
}
