package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Response;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes a record value as its number plus padding derived from it, so that a corrupt record cannot be mistaken for
 * another.
 */
public final class RecordValue {
    static final int LARGE_BYTES = 16 << 10;

    private static final int REGULAR_BYTES = 200;

    private RecordValue() {}

    public static byte[] encode(long number) {
        return encode(number, REGULAR_BYTES);
    }

    /** Returns a value of {@link #LARGE_BYTES}. */
    static byte[] encodeLarge(long number) {
        return encode(number, LARGE_BYTES);
    }

    private static byte[] encode(long number, int sizeBytes) {
        ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
        bytes.putLong(number);
        long word = number;
        while (bytes.hasRemaining()) {
            // SplitMix64 makes the padding incompressible.
            word += 0x9E3779B97F4A7C15L;
            long mixed = (word ^ word >>> 30) * 0xBF58476D1CE4E5B9L;
            bytes.putLong(mixed ^ mixed >>> 27);
        }
        return bytes.array();
    }

    /** Returns the record's number, or {@link Response.Batch#FOREIGN} if the workload did not produce these bytes. */
    public static long decode(byte[] bytes) {
        if (bytes.length != REGULAR_BYTES && bytes.length != LARGE_BYTES) {
            return Response.Batch.FOREIGN;
        }
        long number = ByteBuffer.wrap(bytes).getLong();
        return Arrays.equals(bytes, encode(number, bytes.length)) ? number : Response.Batch.FOREIGN;
    }
}
