package dev.balsa.chaos.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.history.Response;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** A corrupt record is never decoded as a valid one. */
class RecordValueTest {
    @Test
    void roundTrips() {
        for (long number : new long[] {1, 2, 1L << 40, Long.MAX_VALUE}) {
            assertEquals(number, RecordValue.decode(RecordValue.encode(number)));
            assertEquals(number, RecordValue.decode(RecordValue.encodeLarge(number)));
        }
    }

    @Test
    void everyOtherByteStringIsForeign() {
        byte[] value = RecordValue.encode(77);
        for (int i = 0; i < value.length; i++) {
            byte[] corrupted = value.clone();
            corrupted[i] ^= 1;
            assertEquals(Response.Batch.FOREIGN, RecordValue.decode(corrupted), "byte " + i);
        }
        assertEquals(Response.Batch.FOREIGN, RecordValue.decode(Arrays.copyOf(value, value.length - 1)));
        byte[] large = RecordValue.encodeLarge(77);
        large[large.length - 1] ^= 1;
        assertEquals(Response.Batch.FOREIGN, RecordValue.decode(large));
        assertEquals(Response.Batch.FOREIGN, RecordValue.decode(new byte[3]));
    }
}
