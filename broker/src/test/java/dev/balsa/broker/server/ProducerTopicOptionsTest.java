package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.InvalidTimestampException;
import dev.balsa.client.RecordTooLargeException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.Producer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringSerializer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The Java producer creates a topic and then meets its limits. */
@Tag("full")
@Timeout(120)
class ProducerTopicOptionsTest {
    private static final String TOPIC = "fresh";

    @Test
    void createsTopicAndReportsItsLimits(@TempDir Path directory) throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1)) {
            brokers.option("journal.file.bytes", "16MiB")
                    .option("auto.create.topics.enable", "true")
                    .start(1);
            BrokerCalls.awaitReady(brokers);
            String address = "127.0.0.1:" + brokers.clientPort(1);
            Map<String, Object> options = Map.of("bootstrap.servers", address, "max.request.size", 5_000_000);
            try (BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", address));
                    Producer<String, String> producer =
                            new BalsaProducer<>(options, new StringSerializer(), new StringSerializer())) {
                assertEquals(0, producer.send(at(1)).get().offset());
                assertInstanceOf(
                        InvalidTimestampException.class,
                        failure(producer.send(at(System.currentTimeMillis() * 1_000))));
                ProducerRecord<String, String> large = new ProducerRecord<>(TOPIC, 0, null, "x".repeat(3 << 20));
                assertInstanceOf(RecordTooLargeException.class, failure(producer.send(large)));
                assertEquals(1, producer.send(at(1)).get().offset());

                long beforeMs = System.currentTimeMillis();
                admin.alterTopic(
                        TOPIC,
                        Map.of("max.message.bytes", "5000000", "message.timestamp.type", "LogAppendTime"),
                        List.of());
                Awaitility.await()
                        .atMost(Duration.ofSeconds(60))
                        .until(() -> producer.send(at(1)).get().timestamp() >= beforeMs);
                assertTrue(producer.send(large).get().hasOffset());
            }
        }
    }

    private static ProducerRecord<String, String> at(long timestampMs) {
        return new ProducerRecord<>(TOPIC, 0, timestampMs, null, "small");
    }

    private static Throwable failure(Future<?> sent) {
        return assertThrows(ExecutionException.class, sent::get).getCause();
    }
}
