package dev.balsa.client.serialization;

import dev.balsa.client.SerializationException;
import java.nio.ByteBuffer;

/** Validates the length of fixed-size values. */
final class FixedSize {
    private FixedSize() {}

    static ByteBuffer check(byte[] data, int sizeBytes, String description) {
        if (data.length != sizeBytes) {
            throw new SerializationException(description + " has " + sizeBytes + " bytes, not " + data.length, null);
        }
        return ByteBuffer.wrap(data);
    }
}
