package dev.balsa.client.serialization;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encoding: big-endian 16-bit integer. */
public final class ShortSerializer implements Serializer<Short> {
    @Override
    public byte @Nullable [] serialize(String topic, @Nullable Short data) {
        return data == null
                ? null
                : ByteBuffer.allocate(Short.BYTES).putShort(data).array();
    }
}
