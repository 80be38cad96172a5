package dev.balsa.client.consumer;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.InputStream;

/**
 * A streaming protobuf reader without read-ahead, so that field contents can be read directly into any array. Not
 * thread-safe.
 *
 * <p>After each tag, read the value or call {@link #skip}. Malformed input throws {@link
 * InvalidProtocolBufferException}.
 */
final class FieldReader {
    private static final int VARINT_BYTES = 10;

    private final InputStream in;

    /** Unread bytes of the innermost message. */
    private int remainingBytes;

    FieldReader(InputStream in, int sizeBytes) {
        this.in = in;
        this.remainingBytes = sizeBytes;
    }

    /** Reads the next tag; returns 0 at the end of the message. */
    int tag() throws IOException {
        if (remainingBytes == 0) {
            return 0;
        }
        int tag = varint();
        if (WireFormat.getTagFieldNumber(tag) == 0) {
            throw new InvalidProtocolBufferException("invalid field number 0");
        }
        return tag;
    }

    /** Reads a length prefix and checks it against the remaining bytes. */
    int length() throws IOException {
        int bytes = varint();
        if (bytes < 0 || bytes > remainingBytes) {
            throw truncated();
        }
        return bytes;
    }

    void read(byte[] target, int bytes) throws IOException {
        if (in.readNBytes(target, 0, bytes) < bytes) {
            throw truncated();
        }
        remainingBytes -= bytes;
    }

    /** Reads a length-delimited field into a new array. */
    byte[] bytes() throws IOException {
        byte[] bytes = new byte[length()];
        read(bytes, bytes.length);
        return bytes;
    }

    /** Enters a nested message. Pass the result to {@link #leave}. */
    int enter() throws IOException {
        int bytes = length();
        int outerRemaining = remainingBytes - bytes;
        remainingBytes = bytes;
        return outerRemaining;
    }

    /** Resumes the outer message once the nested one is fully read. */
    void leave(int outerRemaining) {
        remainingBytes = outerRemaining;
    }

    /** Skips an unknown field. */
    void skip(int tag) throws IOException {
        switch (WireFormat.getTagWireType(tag)) {
            case WireFormat.WIRETYPE_VARINT -> varint();
            case WireFormat.WIRETYPE_FIXED64 -> skipBytes(Long.BYTES);
            case WireFormat.WIRETYPE_LENGTH_DELIMITED -> skipBytes(length());
            case WireFormat.WIRETYPE_FIXED32 -> skipBytes(Integer.BYTES);
            default -> throw new InvalidProtocolBufferException("unknown wire type");
        }
    }

    private void skipBytes(int bytes) throws IOException {
        if (bytes > remainingBytes) {
            throw truncated();
        }
        in.skipNBytes(bytes);
        remainingBytes -= bytes;
    }

    /** Reads a varint and returns its low 32 bits. */
    int varint() throws IOException {
        int value = 0;
        for (int i = 0; i < VARINT_BYTES; i++) {
            int next = remainingBytes == 0 ? -1 : in.read();
            if (next < 0) {
                throw truncated();
            }
            remainingBytes--;
            int shift = 7 * i;
            value |= shift < Integer.SIZE ? (next & 0x7F) << shift : 0;
            if (next < 0x80) {
                return value;
            }
        }
        throw new InvalidProtocolBufferException("malformed varint");
    }

    private static InvalidProtocolBufferException truncated() {
        return new InvalidProtocolBufferException("truncated message");
    }
}
