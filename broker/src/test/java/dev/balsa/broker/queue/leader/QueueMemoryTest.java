package dev.balsa.broker.queue.leader;

import static dev.balsa.broker.queue.leader.QueueFixture.UNORDERED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.testing.Batches;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Queues that need the same large batch at once. */
class QueueMemoryTest {
    private static final int MIB = 1 << 20;

    private final QueueFixture queue = new QueueFixture(UNORDERED);
    private final QueueMemory memory = queue.replica.queueMemory;

    private static ByteBuffer batch(CompressionType type, int sizeMib) throws IOException {
        RecordBatchBuilder builder = new RecordBatchBuilder(1_024);
        for (int i = 0; i < 16 * sizeMib; i++) {
            builder.append(Batches.TIME_MS, null, ByteBuffer.allocate(MIB / 16), List.of());
        }
        if (type != CompressionType.NONE) {
            builder.compress(Compressors.of(type, CompressionLevels.DEFAULT).orElseThrow());
        }
        return builder.build(ProducerStamp.NONE);
    }

    private void produce(CompressionType type, int sizeMib) throws IOException {
        queue.replica.produce(Batches.checked(batch(type, sizeMib)), Acks.QUORUM);
        queue.settle();
    }

    private long freeBytes() {
        return memory.records.freeBytes() + memory.largeRecords.freeBytes();
    }

    @ParameterizedTest
    @CsvSource({"NONE, 3", "ZSTD, 3", "GZIP, 1"})
    void queuesTakeTurns(CompressionType type, int sizeMib) throws IOException {
        memory.records.add(memory.records.freeBytes() - MIB);
        memory.largeRecords.add(memory.largeRecords.freeBytes() - MIB);
        queue.configure(LongStream.range(0, 8)
                .mapToObj(
                        id -> Copy.of(UNORDERED).with(QueuePolicy::queueId, id).build())
                .toArray(QueuePolicy[]::new));
        produce(type, sizeMib);
        List<QueuePolicy> waiting = new ArrayList<>(queue.replica.queues);
        for (int iteration = 0; iteration < 16; iteration++) {
            var calls = waiting.stream()
                    .map(policy -> queue.queues.acknowledgeAndAcquire(new QueueRequest(
                            policy.queueId(),
                            QueueRequest.Caller.of(""),
                            List.of(),
                            1,
                            1,
                            QueueRequest.Mode.UNCOMPRESSED)))
                    .toList()
                    .iterator();
            waiting.removeIf(_ -> !queue.await(calls.next()).acquired().isEmpty());
            assertTrue(freeBytes() > (long) -sizeMib * MIB, freeBytes() + " bytes are free");
            queue.advanceMs(1_000);
        }
        assertEquals(List.of(), waiting);
        queue.replica.group.halt();
        assertEquals(MIB, memory.records.freeBytes());
        assertEquals(MIB, memory.largeRecords.freeBytes());
    }

    @ParameterizedTest
    @CsvSource({"NONE", "LZ4"})
    void lastingShortageIsReportedAndSparesSmallBatches(CompressionType type) throws IOException {
        memory.largeRecords.add(1L << 30);
        queue.produce("a", type);
        assertEquals("ok", queue.ack(queue.receive(1).getFirst(), QueueAck.Type.ACCEPT));
        produce(type, 3);
        for (int i = 0; i < 5; i++) {
            assertEquals(List.of(), queue.receive(1));
            queue.advanceMs(1_000);
        }
        assertTrue(queue.stats().problem().orElseThrow().contains("larger heap"));
        memory.largeRecords.add(-1L << 30);
        assertFalse(queue.receive(2).isEmpty());
        assertEquals(Optional.empty(), queue.stats().problem());
    }

    @Test
    void batchThatWouldFillTheHeapIsRejected() throws IOException, InvalidBatchException {
        RecordBatch batch = RecordBatch.of(batch(CompressionType.SNAPPY, 3));
        BatchDecoder decoder = new BatchDecoder(new QueueMemory(new HeapBudget(8 * MIB)), 0);
        FailureException rejected = assertThrows(FailureException.class, () -> decoder.decode(batch));
        assertTrue(rejected.failure().message().contains("12 MiB of heap"));
    }
}
