package dev.balsa.kafka.protocol;

import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Readable;

/**
 * Reads a request while limiting the objects that it creates. The generated decoders check lengths only against the
 * remaining bytes, and a few bytes can stand for an object of a hundred.
 */
public final class BoundedReader implements Readable {
    /** As many as a cluster has partitions. */
    private static final int MAX_ARRAY_LENGTH = 20_000;

    private static final int MAX_FIELDS = 400_000;
    private static final int BYTES_PER_FIELD = 32;

    private final ByteBufferAccessor input;
    private int fields;

    public BoundedReader(ByteBuffer buffer) {
        this.input = new ByteBufferAccessor(buffer);
    }

    /** Estimates the heap of what was read, without the contents of strings and byte arrays. */
    public long objectBytes() {
        return (long) BYTES_PER_FIELD * fields;
    }

    private ByteBufferAccessor next() {
        if (++fields > MAX_FIELDS) {
            throw new InvalidRequestException("the request has more than " + MAX_FIELDS + " fields");
        }
        return input;
    }

    /** The decoders call this only to check the length of an array. */
    @Override
    public int remaining() {
        return Math.min(input.remaining(), MAX_ARRAY_LENGTH);
    }

    @Override
    public byte readByte() {
        return next().readByte();
    }

    @Override
    public short readShort() {
        return next().readShort();
    }

    @Override
    public int readInt() {
        return next().readInt();
    }

    @Override
    public long readLong() {
        return next().readLong();
    }

    @Override
    public double readDouble() {
        return next().readDouble();
    }

    @Override
    public byte[] readArray(int length) {
        return next().readArray(length);
    }

    @Override
    public int readUnsignedVarint() {
        return next().readUnsignedVarint();
    }

    @Override
    public ByteBuffer readByteBuffer(int length) {
        return next().readByteBuffer(length);
    }

    @Override
    public int readVarint() {
        return next().readVarint();
    }

    @Override
    public long readVarlong() {
        return next().readVarlong();
    }

    @Override
    public Readable slice() {
        return new BoundedReader(input.buffer().slice());
    }
}
