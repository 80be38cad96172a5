package dev.balsa.kafka.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.api.fetch.FetchedRecords;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.OffsetBounds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SyntheticBatchesTest {
    private static final OffsetBounds BOUNDS = new OffsetBounds(0, 10, 10, 1);
    private static final ByteBuffer AT_3 = MemoryRecords.withRecords(
                    3L, Compression.NONE, new SimpleRecord(new byte[1]))
            .buffer();

    private static List<String> describe(List<ByteBuffer> stored, long nextOffset, Isolation isolation) {
        return SyntheticBatches.withPosition(FetchedRecords.of(stored, nextOffset, BOUNDS), 3, isolation, 11).stream()
                .map(bytes -> {
                    RecordBatch batch = MemoryRecords.readableRecords(bytes).firstBatch();
                    batch.ensureValid();
                    return (batch.isControlBatch() ? "marker" : batch.countOrNull() + " records") + " until "
                            + batch.nextOffset();
                })
                .toList();
    }

    @Test
    void addsNothingIfTheBatchesTellThePosition() {
        assertEquals(List.of(), describe(List.of(), 3, Isolation.READ_COMMITTED));
        assertEquals(List.of("1 records until 4"), describe(List.of(AT_3), 4, Isolation.READ_COMMITTED));
    }

    @Test
    void endsATrailingGapWithABatchThatTheConsumerDoesNotReturn() {
        assertEquals(
                List.of("1 records until 4", "marker until 10"), describe(List.of(AT_3), 10, Isolation.READ_COMMITTED));
        assertEquals(List.of("marker until 10"), describe(List.of(), 10, Isolation.READ_UNCOMMITTED));
    }

    @ParameterizedTest
    @CsvSource({"4,4", "10,10", "9000000000,2147483650"})
    void anOlderClientPassesAGapWithARecordBeforeItsPosition(long nextOffset, long position) {
        List<ByteBuffer> batches = SyntheticBatches.withPosition(
                FetchedRecords.of(List.of(), nextOffset, BOUNDS), 3, Isolation.READ_UNCOMMITTED, 10);

        assertEquals(1, batches.size());
        RecordBatch batch = MemoryRecords.readableRecords(batches.getFirst()).firstBatch();
        batch.ensureValid();
        List<Long> offsets = new ArrayList<>();
        batch.forEach(record -> offsets.add(record.offset()));
        assertEquals(List.of(2L), offsets);
        assertEquals(position, batch.nextOffset());
    }
}
