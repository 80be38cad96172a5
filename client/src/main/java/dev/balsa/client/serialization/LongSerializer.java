package dev.balsa.client.serialization;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encoding: big-endian 64-bit integer. */
public final class LongSerializer implements Serializer<Long> {
    @Override
    public byte @Nullable [] serialize(String topic, @Nullable Long data) {
        return data == null
                ? null
                : ByteBuffer.allocate(Long.BYTES).putLong(data).array();
    }
}
