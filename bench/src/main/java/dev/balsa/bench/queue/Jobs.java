package dev.balsa.bench.queue;

import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.runner.Machine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;

/** The backlog of the queue benchmarks: records of 100 B, in the default batches of Kafka's producer. */
final class Jobs {
    static final String TOPIC = "jobs";

    private Jobs() {}

    /** @param keys the number of keys to draw from at random; 0 for null keys */
    static void create(Cluster cluster, int partitions, int records, int keys) throws Exception {
        cluster.createTopic(TOPIC, partitions, Map.of());
        SplittableRandom random = new SplittableRandom(1);
        byte[] value = new byte[100];
        random.nextBytes(value);
        CountDownLatch pending = new CountDownLatch(records);
        AtomicReference<Exception> failure = new AtomicReference<>();
        try (Client.Producer producer = Client.KAFKA.producer(cluster.clientOptions(Client.KAFKA))) {
            for (int i = 0; i < records; i++) {
                byte[] key = keys == 0
                        ? null
                        : ByteBuffer.allocate(Integer.BYTES)
                                .putInt(random.nextInt(keys))
                                .array();
                producer.send(TOPIC, i % partitions, key, value, error -> {
                    if (error != null) {
                        failure.set(error);
                    }
                    pending.countDown();
                });
            }
            pending.await();
        }
        if (failure.get() != null) {
            throw new IOException("the backlog could not be written", failure.get());
        }
        Machine.flushPageCache();
    }
}
