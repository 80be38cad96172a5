package dev.balsa.client.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.Connection;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.producer.BatchOutcome.Result;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.proto.v1.ProduceStreamResponse;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchArrayPoolTest {
    private static final int SIZE = 20_000;
    private static final Result.Written WRITTEN = new Result.Written(0, -1, 1, Acks.QUORUM, false);

    private final BatchArrayPool arrays = new BatchArrayPool(100_000);

    @Test
    void reusesArraysOfSimilarSize() {
        byte[] array = arrays.acquire(SIZE);
        arrays.release(array);
        assertFalse(array == arrays.acquire(SIZE / 2), "half of it would be wasted");
        assertFalse(array == arrays.acquire(2 * SIZE), "too small");
        assertTrue(array == arrays.acquire(SIZE - 5_000));
        assertFalse(array == arrays.acquire(SIZE), "it serves one batch at a time");
    }

    @Test
    void evictsWhenFull() {
        List<byte[]> large = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            large.add(arrays.acquire(SIZE));
        }
        large.forEach(arrays::release);
        byte[] small = arrays.acquire(5_000);
        byte[] another = arrays.acquire(SIZE * 3 / 2);
        arrays.release(another);
        arrays.release(small);
        assertTrue(small == arrays.acquire(5_000));
        assertEquals(
                0, large.stream().filter(array -> arrays.acquire(SIZE) == array).count(), "over the bound");
    }

    /** An abandoned request may still be queued in its stream and must not send another batch's bytes. */
    @Test
    void reusesOnlyAfterSingleAcknowledgedSend() {
        try (FakeCluster cluster = new FakeCluster(1)) {
            SentRequest request = request(cluster);
            ProducerBatch batch = closed(false);
            assertNull(batch.reusableArray(), "not sent yet");
            batch.sentIn(request);
            assertNull(batch.reusableArray(), "in flight");
            batch.written(WRITTEN);
            assertTrue(batch.bytes().array() == batch.reusableArray());

            ProducerBatch again = closed(false);
            again.sentIn(request);
            again.sentIn(null);
            again.sentIn(request);
            again.written(WRITTEN);
            assertNull(again.reusableArray(), "sent twice");

            ProducerBatch compressed = closed(true);
            compressed.sentIn(request);
            compressed.written(WRITTEN);
            assertNull(compressed.reusableArray(), "too small for uncompressed records");
        }
    }

    @Test
    void doubleCompletionReleasesArrayOnce() {
        BatchAccumulator accumulator = new BatchAccumulator(
                new BatchSize(64 << 10, 1 << 20),
                ClientClock.SYSTEM,
                new MemoryBudget(1 << 20, () -> {}),
                new ProducerMetrics(),
                () -> {});
        try (FakeCluster cluster = new FakeCluster(1)) {
            next(accumulator);
            ProducerBatch batch = next(accumulator);
            batch.sentIn(request(cluster));
            batch.written(WRITTEN);
            accumulator.onComplete(batch);
            accumulator.onComplete(batch);
            ProducerBatch second = next(accumulator);
            assertTrue(batch.bytes().array() == second.bytes().array());
            assertFalse(second.bytes().array() == next(accumulator).bytes().array(), "two batches in one array");
        }
    }

    private static ProducerBatch next(BatchAccumulator accumulator) {
        var _unused = accumulator.append("t", 0, new OutgoingRecord(0, null, new byte[8_000], List.of(), null));
        ProducerBatch batch = accumulator.buffers().get(0).take();
        if (batch == null) {
            throw new IllegalStateException("nothing was appended");
        }
        batch.close(ProducerStamp.NONE);
        return batch;
    }

    private static ProducerBatch closed(boolean compressed) {
        ProducerBatch batch = new ProducerBatch(new TopicPartition("t", 0), 0, new byte[SIZE], 1);
        batch.tryAppend(new OutgoingRecord(0, null, new byte[1_000], List.of(), null), SIZE);
        if (compressed) {
            batch.compress(Compressors.of(CompressionType.GZIP, CompressionLevels.DEFAULT)
                    .orElseThrow());
        }
        batch.close(ProducerStamp.NONE);
        return batch;
    }

    private static SentRequest request(FakeCluster cluster) {
        try (ClientNetwork network = cluster.network()) {
            ClientNetwork.Route route = network.route(cluster.bootstrap());
            Connection connection = network.newChannels().get(route.endpoint());
            ProduceStream stream = ProduceStream.open(route, connection, new Inbox(), new ProduceStream.Listener() {
                @Override
                public void onResponse(ProduceStream from, ProduceStreamResponse response) {}

                @Override
                public void onClosed(ProduceStream which, BrokerFailure failure) {}
            });
            return new SentRequest(stream, 0, List.of());
        }
    }
}
