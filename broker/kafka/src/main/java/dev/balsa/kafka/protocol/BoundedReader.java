package dev.balsa.kafka.protocol;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** Reads a request while counting and limiting the objects that it creates, for the broker's memory budget. */
public final class BoundedReader implements Readable {
    /** As many as a cluster has partitions. */
    private static final int MAX_ARRAY_LENGTH = 20_000;

    private static final int MAX_FIELDS = 400_000;
    private static final int BYTES_PER_FIELD = 32;

    private static final int FIELDS_PER_CPU_CHECK = 256;
    private static final long BASE_CPU_NANOS = 200_000_000;
    /** About fifty times what a field takes. */
    private static final long CPU_NANOS_PER_FIELD = 5_000;

    private final ByteBufferAccessor input;
    private final @Nullable IntConsumer skippedRecords;
    private final LongSupplier cpuClock;
    private int maxArrayLength = MAX_ARRAY_LENGTH;
    private int fields;
    private long startCpuNanos;

    public BoundedReader(ByteBuffer buffer) {
        this(buffer, null);
    }

    /** @param skippedRecords if not null, records are read as empty, and this receives their declared size */
    public BoundedReader(ByteBuffer buffer, @Nullable IntConsumer skippedRecords) {
        this(buffer, skippedRecords, () -> ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime());
    }

    /** @param cpuClock returns the CPU time of the calling thread in nanoseconds */
    BoundedReader(ByteBuffer buffer, @Nullable IntConsumer skippedRecords, LongSupplier cpuClock) {
        this.skippedRecords = skippedRecords;
        this.cpuClock = cpuClock;
        this.input = new ByteBufferAccessor(buffer);
    }

    /** Limits the arrays that follow only by the fields of the whole request. */
    public void allowLongArrays() {
        maxArrayLength = MAX_FIELDS;
    }

    /** Estimates the heap of what was read, without the contents of strings and byte arrays. */
    public long objectBytes() {
        return (long) BYTES_PER_FIELD * fields;
    }

    private ByteBufferAccessor next() {
        if (++fields > MAX_FIELDS) {
            throw new InvalidRequestException("the request has more than " + MAX_FIELDS + " fields");
        }
        if (fields % FIELDS_PER_CPU_CHECK == 0) {
            checkCpuTime();
        }
        return input;
    }

    /** Requests are decoded on a network thread, which other connections share. */
    private void checkCpuTime() {
        long cpuNanos = cpuClock.getAsLong();
        if (fields == FIELDS_PER_CPU_CHECK) {
            startCpuNanos = cpuNanos;
        } else if (cpuNanos - startCpuNanos > BASE_CPU_NANOS + CPU_NANOS_PER_FIELD * fields) {
            throw new InvalidRequestException("the request takes too long to decode; split it into smaller requests");
        }
    }

    /** The decoders call this only to check the length of an array. */
    @Override
    public int remaining() {
        return Math.min(input.remaining(), maxArrayLength);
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
    public MemoryRecords readRecords(int length) {
        if (skippedRecords == null) {
            return Readable.super.readRecords(length);
        }
        skippedRecords.accept(Math.max(0, length));
        return MemoryRecords.EMPTY;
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
        return new BoundedReader(input.buffer().slice(), null, cpuClock);
    }
}
