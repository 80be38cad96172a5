package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Response;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes a record value as its number plus padding derived from it, so that a corrupt record cannot be mistaken for
 * another.
 */
public final class RecordValue {
    private static final int PADDING_WORDS = 24;

    private RecordValue() {}

    public static byte[] encode(long number) {
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * (1 + PADDING_WORDS));
        bytes.putLong(number);
        long word = number;
        for (int i = 0; i < PADDING_WORDS; i++) {
            // SplitMix64 makes the padding incompressible.
            word += 0x9E3779B97F4A7C15L;
            long mixed = (word ^ word >>> 30) * 0xBF58476D1CE4E5B9L;
            bytes.putLong(mixed ^ mixed >>> 27);
        }
        return bytes.array();
    }

    /** Returns the record's number, or {@link Response.Batch#FOREIGN} if the workload did not produce these bytes. */
    public static long decode(byte[] bytes) {
        if (bytes.length < Long.BYTES) {
            return Response.Batch.FOREIGN;
        }
        long number = ByteBuffer.wrap(bytes).getLong();
        return Arrays.equals(bytes, encode(number)) ? number : Response.Batch.FOREIGN;
    }
}
