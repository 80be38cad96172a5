package dev.balsa.common.record;

import java.io.IOException;
import java.io.OutputStream;

/** Compresses the records of one batch. Implementations must be thread-safe. */
public interface PayloadCompressor {
    /** The codec; never {@link CompressionType#NONE}. */
    CompressionType type();

    /** Compresses {@code bytes[start, start + lengthBytes)} to {@code out}, including any trailer. */
    void compress(byte[] bytes, int start, int lengthBytes, OutputStream out) throws IOException;
}
