package dev.balsa.client.serialization;

import java.nio.ByteBuffer;

/** Wraps the bytes in a buffer without copying. */
public final class ByteBufferDeserializer implements Deserializer<ByteBuffer> {
    @Override
    public ByteBuffer deserialize(String topic, byte[] data) {
        return ByteBuffer.wrap(data);
    }
}
