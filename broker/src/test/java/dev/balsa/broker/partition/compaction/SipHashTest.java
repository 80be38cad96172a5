package dev.balsa.broker.partition.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SipHashTest {
    /** The reference implementation's vectors for the key 00..0f and the messages 00..n-1. */
    @ParameterizedTest
    @CsvSource({"0, a3817f04ba25a8e66df67214c7550293", "1, da87c1d86b99af44347659119b22fc45"})
    void matchesTheReference(int length, String expected) {
        SipHash hash = new SipHash(0x0706050403020100L, 0x0f0e0d0c0b0a0908L);
        hash.hash(new byte[] {9, 0, 9}, 1, length);
        ByteBuffer digest = ByteBuffer.allocate(16).order(ByteOrder.LITTLE_ENDIAN);
        assertEquals(
                expected,
                HexFormat.of()
                        .formatHex(digest.putLong(hash.first())
                                .putLong(hash.second())
                                .array()));
    }

    @Test
    void everyByteAndTheLengthCount() {
        SipHash hash = new SipHash(1, 2);
        Set<Long> seen = new HashSet<>();
        for (int length = 0; length <= 20; length++) {
            for (int changed = -1; changed < length; changed++) {
                byte[] bytes = new byte[length];
                Arrays.fill(bytes, Math.max(0, changed), changed + 1, (byte) 0x80);
                hash.hash(bytes, 0, length);
                assertTrue(seen.add(hash.first()) && seen.add(hash.second()));
            }
        }
    }
}
