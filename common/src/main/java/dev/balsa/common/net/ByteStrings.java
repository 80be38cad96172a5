package dev.balsa.common.net;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/** Zero-copy access to the bytes fields of a protobuf message. */
public final class ByteStrings {
    private ByteStrings() {}

    /**
     * Returns an array-backed view of the field, or a copy if it is fragmented; callers must not modify it. {@link
     * ByteString#asReadOnlyByteBuffer} hides its array, which makes checksums copy it in 4 KiB chunks.
     */
    public static ByteBuffer view(ByteString field) {
        CapturingOutput output = new CapturingOutput(field.size());
        try {
            UnsafeByteOperations.unsafeWriteTo(field, output);
        } catch (IOException e) {
            throw new UncheckedIOException("failed to copy a ByteString", e);
        }
        return output.bytes.rewind();
    }

    /** Wraps a chunk that covers the whole field, and copies otherwise. */
    private static final class CapturingOutput extends ByteOutput {
        private final int sizeBytes;
        private ByteBuffer bytes = ByteBuffer.allocate(0);

        CapturingOutput(int sizeBytes) {
            this.sizeBytes = sizeBytes;
        }

        @Override
        public void writeLazy(byte[] value, int offset, int length) {
            if (length == sizeBytes) {
                bytes = ByteBuffer.wrap(value, offset, length).slice();
            } else {
                write(value, offset, length);
            }
        }

        @Override
        public void write(byte[] value, int offset, int length) {
            copyBuffer().put(value, offset, length);
        }

        @Override
        public void write(byte value) {
            copyBuffer().put(value);
        }

        @Override
        public void write(ByteBuffer value) {
            copyBuffer().put(value);
        }

        @Override
        public void writeLazy(ByteBuffer value) {
            write(value);
        }

        private ByteBuffer copyBuffer() {
            if (bytes.capacity() < sizeBytes) {
                bytes = ByteBuffer.allocate(sizeBytes);
            }
            return bytes;
        }
    }
}
