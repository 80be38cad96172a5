package dev.balsa.client.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.RecordBatch;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when the buffers of fetched batches are released. */
class BatchCursorTest {
    private final List<String> read = new ArrayList<>();
    private final BatchCursor cursor = new BatchCursor(true);

    @Test
    void releasesBufferOnlyAfterConsumption() throws Exception {
        cursor.whenRead(() -> read.add("nothing"));
        assertEquals(List.of("nothing"), read);
        cursor.add(batch(0));
        cursor.add(batch(3));
        cursor.whenRead(() -> read.add("first response"));
        cursor.whenRead(() -> read.add("without batches"));
        cursor.add(batch(6));
        cursor.whenRead(() -> read.add("second response"));
        for (int offset = 0; offset < 6; offset++) {
            assertEquals(offset, offsetAt(offset));
            assertEquals(List.of("nothing"), read, "with record " + offset + " peeked");
            cursor.consume();
        }
        assertEquals(6, offsetAt(6));
        assertEquals(List.of("nothing", "first response", "without batches"), read);
        assertNull(cursor.peek(9));
        assertEquals(List.of("nothing", "first response", "without batches", "second response"), read);
    }

    @Test
    void clearDoesNotReleaseBuffers() throws Exception {
        cursor.add(batch(0));
        cursor.whenRead(() -> read.add("cleared"));
        assertEquals(0, offsetAt(0));
        cursor.clear();
        assertNull(cursor.peek(3));
        assertEquals(List.of(), read);
    }

    /** Returns the offset of the first record at or after the position, or -1. */
    private long offsetAt(long position) throws Exception {
        BatchRecord record = cursor.peek(position);
        return record == null ? -1 : record.offset();
    }

    private static RecordBatch batch(long baseOffset) throws Exception {
        return RecordBatch.of(ConsumerFixture.batch((int) baseOffset, 3).putLong(0, baseOffset));
    }
}
