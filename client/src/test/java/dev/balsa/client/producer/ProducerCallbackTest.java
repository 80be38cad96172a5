package dev.balsa.client.producer;

import static dev.balsa.client.producer.ProducerFixture.P0;
import static dev.balsa.client.producer.ProducerFixture.TOPIC;
import static dev.balsa.client.producer.ProducerFixture.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InvalidTimestampException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.fake.TestClock;
import dev.balsa.client.fake.WriteFault;
import dev.balsa.proto.v1.Reason;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what callbacks receive and may do, and that close loses nothing. */
@Timeout(120)
class ProducerCallbackTest {
    private static final Map<String, Object> UNBOUNDED = Map.of("max.block.ms", Long.MAX_VALUE);
    private static final Map<String, Object> LINGERING = Map.of("linger.ms", 600_000);

    private final FakeCluster cluster = ProducerFixture.cluster(1, 1);
    private final TestClock clock = new TestClock();

    @AfterEach
    void stopCluster() {
        cluster.close();
    }

    private Producer<String, String> producer(Map<String, ?> options) {
        return ProducerFixture.producer(cluster, options);
    }

    /** The wait for metadata in a callback has a fixed limit, which must not expire by itself. */
    private Producer<String, String> producerWithSlowClock() {
        clock.setSlow(true);
        return ProducerFixture.producer(cluster, UNBOUNDED, clock);
    }

    private static <T> T inCallback(Producer<String, String> producer, Callable<T> action) throws Exception {
        CompletableFuture<T> result = new CompletableFuture<>();
        producer.send(new ProducerRecord<>(TOPIC, "trigger"), (metadata, failure) -> {
            try {
                result.complete(action.call());
            } catch (Exception e) {
                result.completeExceptionally(e);
            }
        });
        return result.get(60, TimeUnit.SECONDS);
    }

    private static Throwable failure(Future<RecordMetadata> future) {
        return assertThrows(ExecutionException.class, () -> get(future)).getCause();
    }

    @Test
    void failedRecordHasMetadataWithoutOffset() {
        cluster.plan((broker, partition, batch) -> new WriteFault.Reject(Reason.REASON_INVALID_TIMESTAMP));
        try (Producer<String, String> producer = producer(Map.of())) {
            List<String> seen = new ArrayList<>();
            Callback callback = (metadata, failure) ->
                    seen.add(metadata + " " + failure.getClass().getSimpleName());
            producer.send(new ProducerRecord<>(TOPIC, "x".repeat(2 << 20)), callback);
            producer.send(new ProducerRecord<>("a b", "v"), callback);
            assertInstanceOf(
                    InvalidTimestampException.class,
                    failure(producer.send(new ProducerRecord<>(TOPIC, "v"), callback)));
            assertEquals(
                    List.of(
                            "logs-0@-1 RecordTooLargeException",
                            "a b--1@-1 InvalidTopicException",
                            "logs-0@-1 InvalidTimestampException"),
                    seen);
        }
    }

    @Test
    void errorInCallbackAffectsNoOtherRecord() throws Exception {
        Callback broken = (metadata, failure) -> {
            throw new AssertionError("expected by the test");
        };
        try (Producer<String, String> producer = producer(LINGERING)) {
            producer.send(new ProducerRecord<>("", "rejected"), broken);
            producer.send(new ProducerRecord<>(TOPIC, "one"), broken);
            Future<RecordMetadata> sameBatch = producer.send(new ProducerRecord<>(TOPIC, "two"));
            producer.flush();
            assertEquals(1, get(sameBatch).offset());
            producer.send(new ProducerRecord<>(TOPIC, "three"));
        }
        assertEquals(List.of("one", "two", "three"), cluster.values(P0));
    }

    @Test
    void callbackSendsToUnusedTopic() throws Exception {
        cluster.createTopic("audit", 1);
        try (Producer<String, String> producer = producerWithSlowClock()) {
            get(inCallback(producer, () -> producer.send(new ProducerRecord<>("audit", "nested"))));
        }
        assertEquals(List.of("nested"), cluster.values(new TopicPartition("audit", 0)));
    }

    @Test
    void callbacksWaitOnlyOnceForMissingTopic() throws Exception {
        try (Producer<String, String> producer = producerWithSlowClock()) {
            List<Future<RecordMetadata>> nested = inCallback(producer, () -> {
                int before = cluster.metadataCalls();
                // Ends the first wait once it has had responses. A second wait would hang.
                CompletableFuture<Void> expiry = CompletableFuture.runAsync(() -> {
                    Awaitility.await().until(() -> cluster.metadataCalls() > before + 3);
                    clock.skip(3_000);
                });
                List<Future<RecordMetadata>> futures = ProducerFixture.numbers(50).stream()
                        .map(value -> producer.send(new ProducerRecord<>("missing", value)))
                        .toList();
                expiry.join();
                return futures;
            });
            for (Future<RecordMetadata> future : nested) {
                Throwable failure = assertInstanceOf(ClientTimeoutException.class, failure(future));
                assertTrue(failure.getMessage().contains("no such topic"), failure.getMessage());
            }
            get(producer.send(new ProducerRecord<>(TOPIC, "after")));
        }
    }

    @Test
    void callbackDoesNotWaitForMemory() throws Exception {
        try (Producer<String, String> producer = producer(Map.of("buffer.memory", 1_000, "max.block.ms", 600_000))) {
            String value = "x".repeat(900);
            List<Future<RecordMetadata>> nested = inCallback(
                    producer,
                    () -> List.of(
                            producer.send(new ProducerRecord<>(TOPIC, value)),
                            producer.send(new ProducerRecord<>(TOPIC, value))));
            get(nested.get(0));
            assertInstanceOf(BufferExhaustedException.class, failure(nested.get(1)));
        }
    }

    @Test
    void callbackCannotWaitForFuture() {
        try (Producer<String, String> producer = producer(Map.of())) {
            ExecutionException thrown = assertThrows(
                    ExecutionException.class,
                    () -> inCallback(producer, () -> get(producer.send(new ProducerRecord<>(TOPIC, "nested")))));
            assertInstanceOf(IllegalStateException.class, thrown.getCause());
        }
    }

    @Test
    void closeInCallbackFailsBufferedRecords() throws Exception {
        Producer<String, String> producer = producer(Map.of());
        Future<RecordMetadata> nested = inCallback(producer, () -> {
            cluster.loseWrites(true);
            Future<RecordMetadata> future = producer.send(new ProducerRecord<>(TOPIC, "nested"));
            producer.close();
            return future;
        });
        producer.close();
        assertTrue(failure(nested).getMessage().contains("closed"));
    }

    @Test
    void closeWithHugeTimeoutWritesEverything() {
        int written = 0;
        for (Duration timeout : List.of(Duration.ofMillis(Long.MAX_VALUE), ChronoUnit.FOREVER.getDuration())) {
            Producer<String, String> producer = producer(LINGERING);
            ProducerFixture.numbers(1_000).forEach(value -> producer.send(new ProducerRecord<>(TOPIC, value)));
            assertThrows(IllegalArgumentException.class, () -> producer.close(Duration.ofMillis(-1)));
            producer.close(timeout);
            written += 1_000;
            assertEquals(written, cluster.values(P0).size());
            producer.flush();
        }
    }
}
