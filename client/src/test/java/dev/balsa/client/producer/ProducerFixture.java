package dev.balsa.client.producer;

import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.fake.HangGuard;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.serialization.StringSerializer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.awaitility.Awaitility;

/** A producer of strings against a fake cluster. */
final class ProducerFixture {
    static final String TOPIC = "logs";
    static final TopicPartition P0 = new TopicPartition(TOPIC, 0);

    /** Outlasts every test: whatever waits for it hangs. */
    static final int HOUR_MS = 3_600_000;

    /** A timeout that expires only when a test clock skips it. Topics stay cached for longer. */
    static final int SKIPPED_MS = 120_000;

    private ProducerFixture() {}

    static BalsaProducer<String, String> producer(FakeCluster cluster, Map<String, ?> options) {
        return producer(cluster, options, ClientClock.SYSTEM);
    }

    static BalsaProducer<String, String> producer(FakeCluster cluster, Map<String, ?> options, ClientClock clock) {
        Map<String, Object> all = new HashMap<>();
        all.put(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, cluster.bootstrap());
        all.put(ProducerConfig.RETRY_BACKOFF_MS_CONFIG, 2);
        all.put(ProducerConfig.RETRY_BACKOFF_MAX_MS_CONFIG, 20);
        all.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, HOUR_MS);
        all.putAll(options);
        return new BalsaProducer<>(
                ProducerConfig.TABLE.read(all),
                new StringSerializer(),
                new StringSerializer(),
                cluster.channels(),
                clock,
                new Random(1));
    }

    static FakeCluster cluster(int brokers, int partitions) {
        FakeCluster cluster = new FakeCluster(brokers);
        cluster.createTopic(TOPIC, partitions);
        return cluster;
    }

    static RecordMetadata get(Future<RecordMetadata> future)
            throws InterruptedException, ExecutionException, TimeoutException {
        return future.get(HangGuard.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /** Caches the topic's metadata, which may take longer than a short {@code max.block.ms}. */
    static void awaitMetadata(Producer<?, ?> producer) {
        Awaitility.await()
                .ignoreException(ClientTimeoutException.class)
                .until(() -> !producer.partitionsFor(TOPIC).isEmpty());
    }

    /** Runs the action and waits until a broker has received another produce request. */
    static <T> T awaitRequest(FakeCluster cluster, Supplier<T> action) {
        int before = cluster.produceRequests();
        T result = action.get();
        Awaitility.await().until(() -> cluster.produceRequests() > before);
        return result;
    }

    static List<String> numbers(int count) {
        List<String> numbers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            numbers.add(Integer.toString(i));
        }
        return numbers;
    }
}
