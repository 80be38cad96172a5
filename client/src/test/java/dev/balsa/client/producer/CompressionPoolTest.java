package dev.balsa.client.producer;

import static dev.balsa.client.producer.ProducerFixture.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.net.Inbox;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.PayloadCompressor;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that batches are compressed in parallel, off the sender thread, without reordering. */
class CompressionPoolTest {
    private static final TopicPartition P0 = new TopicPartition(TOPIC, 0);

    /** Runs a hook on the compression thread. */
    private record Hooked(Runnable hook) implements PayloadCompressor {
        @Override
        public CompressionType type() {
            return CompressionType.GZIP;
        }

        @Override
        public void compress(byte[] bytes, int start, int lengthBytes, OutputStream out) throws IOException {
            hook.run();
            out.write(1);
        }
    }

    private static ProducerBatch batch() {
        ProducerBatch batch = new ProducerBatch(P0, 0, new byte[100], 1);
        batch.tryAppend(new OutgoingRecord(0, null, new byte[50], List.of(), null), 1_000);
        return batch;
    }

    @Test
    void completesInSubmissionOrder() {
        Inbox inbox = new Inbox();
        CountDownLatch firstMayEnd = new CountDownLatch(1);
        List<Thread> workers = new ArrayList<>();
        Hooked hooked = new Hooked(() -> {
            synchronized (workers) {
                workers.add(Thread.currentThread());
                if (workers.size() > 1) {
                    return;
                }
            }
            await(firstMayEnd);
        });
        try (CompressionPool threads = new CompressionPool("test", hooked, inbox)) {
            CompressionQueue queue = new CompressionQueue(threads, () -> {});
            ProducerBatch first = batch();
            ProducerBatch second = batch();
            queue.add(first);
            Awaitility.await().until(() -> {
                synchronized (workers) {
                    return workers.size() == 1;
                }
            });
            queue.add(second);
            Awaitility.await().until(() -> {
                synchronized (workers) {
                    return workers.size() == 2 || Runtime.getRuntime().availableProcessors() == 1;
                }
            });
            inbox.drain();
            assertNull(queue.pollCompressed());
            firstMayEnd.countDown();
            List<ProducerBatch> out = new ArrayList<>();
            Awaitility.await().until(() -> {
                inbox.drain();
                for (ProducerBatch b = queue.pollCompressed(); b != null; b = queue.pollCompressed()) {
                    out.add(b);
                }
                return out.size() == 2;
            });
            assertSame(first, out.get(0));
            assertSame(second, out.get(1));
            assertTrue(queue.isEmpty());
            assertFalse(workers.contains(Thread.currentThread()));
        }
    }

    /** The barrier opens only if all threads are compressing concurrently. */
    @Test
    void compressesInParallel() {
        int count = Math.min(4, Runtime.getRuntime().availableProcessors());
        Inbox inbox = new Inbox();
        CyclicBarrier together = new CyclicBarrier(count);
        List<ProducerBatch> compressed = new ArrayList<>();
        Hooked hooked = new Hooked(() -> {
            try {
                together.await(60, TimeUnit.SECONDS);
            } catch (Exception e) {
                throw new IllegalStateException("compression was sequential", e);
            }
        });
        try (CompressionPool threads = new CompressionPool("test", hooked, inbox)) {
            for (int i = 0; i < count; i++) {
                ProducerBatch batch = batch();
                threads.compress(batch, () -> compressed.add(batch));
            }
            Awaitility.await().until(() -> {
                inbox.drain();
                return compressed.size() == count;
            });
            compressed.forEach(batch -> assertTrue(batch.sizeBytes() < batch.uncompressedBytes()));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"gzip", "snappy", "lz4", "zstd"})
    void compressedRecordsKeepTheirOrder(String codec) throws Exception {
        Map<String, Object> options =
                Map.of(ProducerConfig.COMPRESSION_TYPE_CONFIG, codec, ProducerConfig.BATCH_SIZE_CONFIG, 500);
        try (FakeCluster cluster = ProducerFixture.cluster(2, 2);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options)) {
            List<String> called = new ArrayList<>();
            List<String> numbers = ProducerFixture.numbers(2_000);
            for (String number : numbers) {
                var _unused = producer.send(
                        new ProducerRecord<>(TOPIC, 0, null, number), (metadata, failure) -> called.add(number));
            }
            producer.flush();
            assertEquals(numbers, cluster.values(P0));
            assertEquals(numbers, called);
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            if (!latch.await(60, TimeUnit.SECONDS)) {
                throw new IllegalStateException("timed out waiting for the latch");
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
