package dev.balsa.log.segment;

import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The CRC32C of a growing segment. A large payload is not read again: a CRC is a remainder of polynomials over GF(2),
 * so the CRC of A followed by B is crc(A) * x^(bits of B) + crc(B), and an entry carries the CRC of its payload.
 * Not thread-safe.
 */
final class RunningChecksum {
    /** Below this size, reading a payload is cheaper than combining its CRC. */
    private static final int MIN_COMBINED_BYTES = 4 << 10;

    // Polynomials have the bit order of CRC32C: the highest bit is the coefficient of x^0.
    private static final int MODULUS = 0x82F63B78;
    private static final int ONE = 1 << 31;

    private static final int DIGIT_BITS = 8;
    private static final int DIGITS = 1 << DIGIT_BITS;

    /** At {@code place * 256 + digit}, the factor for {@code digit * 256^place} bytes. Never modified. */
    private static final int[] FACTORS = factors();

    /** Covers the bytes before those of {@link #recent}. */
    private int earlier;

    private final CRC32C recent = new CRC32C();
    private long recentBytes;

    RunningChecksum(ByteBuffer segmentHeader) {
        recentBytes = segmentHeader.remaining();
        recent.update(segmentHeader);
    }

    void add(Entry entry) {
        byte[] frame = entry.frame();
        int readBytes = frame.length < MIN_COMBINED_BYTES ? frame.length : EntryFrame.payloadChecksumFrom(entry);
        recent.update(frame, 0, readBytes);
        recentBytes += readBytes;
        if (readBytes < frame.length) {
            earlier = combine(value(), EntryFrame.payloadChecksum(entry), frame.length - readBytes);
            recent.reset();
            recentBytes = 0;
        }
    }

    int value() {
        return combine(earlier, (int) recent.getValue(), recentBytes);
    }

    private static int combine(int first, int second, long secondBytes) {
        int shifted = first;
        int row = 0;
        for (long rest = secondBytes; rest != 0; rest >>>= DIGIT_BITS) {
            shifted = multiply(shifted, FACTORS[row + (int) (rest % DIGITS)]);
            row += DIGITS;
        }
        return shifted ^ second;
    }

    /** Uses masks, since branches on these bits would be unpredictable. */
    private static int multiply(int left, int right) {
        int product = 0;
        int term = left;
        for (int bits = right; bits != 0; bits <<= 1) {
            product ^= term & (bits >> 31);
            term = (term >>> 1) ^ (MODULUS & -(term & 1));
        }
        return product;
    }

    private static int[] factors() {
        int[] factors = new int[Long.BYTES * DIGITS];
        int unit = ONE >>> Byte.SIZE;
        for (int row = 0; row < factors.length; row += DIGITS) {
            int factor = ONE;
            for (int digit = 0; digit < DIGITS; digit++) {
                factors[row + digit] = factor;
                factor = multiply(factor, unit);
            }
            unit = factor;
        }
        return factors;
    }
}
