package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.balsa.client.BalsaException;
import dev.balsa.client.UnknownTopicOrPartitionException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.Producer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.producer.RecordMetadata;
import dev.balsa.client.serialization.StringSerializer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A producer outlives its broker's address, its topic and its cluster. */
@Tag("full")
@Timeout(100)
class ProducerContinuityTest {
    private static final String TOPIC = "logs";

    @TempDir
    Path directory;

    private LocalBrokers brokers;
    private Map<String, String> options;
    private Producer<String, String> producer;

    @BeforeEach
    void start() throws Exception {
        brokers = new LocalBrokers(directory, 1, 1);
        startBroker();
        options = Map.of("bootstrap.servers", address(1) + "," + address(2));
        producer = new BalsaProducer<>(options, new StringSerializer(), new StringSerializer());
    }

    private void startBroker() throws Exception {
        brokers.start(1);
        BrokerCalls.awaitReady(brokers);
        BrokerCalls.create(brokers, 1, TOPIC, 2, 1);
    }

    @AfterEach
    void stop() {
        producer.close(Duration.ZERO);
        brokers.close();
    }

    private String address(int id) {
        return "127.0.0.1:" + brokers.clientPort(id);
    }

    private long send(int partition, String value) throws Exception {
        return producer.send(new ProducerRecord<>(TOPIC, partition, null, value))
                .get()
                .offset();
    }

    @Test
    void followsBrokerToAnotherPort() throws Exception {
        send(0, "before");
        brokers.stop(1);
        brokers.option("listener", address(2)).start(1);
        assertEquals(1, send(0, "after"));
    }

    @Test
    void neverWritesToAnotherCluster() throws Exception {
        send(0, "before");
        brokers.stop(1);
        brokers.replaceDisk(1);
        startBroker();
        // The metadata of a new topic reveals the other cluster before any write does.
        BalsaException fatal = assertThrows(BalsaException.class, () -> producer.partitionsFor("other"));
        assertEquals("WRONG_CLUSTER", fatal.reason());
        assertThrows(BalsaException.class, () -> send(0, "after"));
        assertEquals(List.of(), BrokerCalls.fetchAll(brokers, 1, TOPIC, 0));
    }

    @Test
    void followsRecreatedTopicAndLogsFailuresWithoutCallback() throws Exception {
        // The record stays buffered until flush. Sent after the topic has shrunk, it would wait for metadata instead.
        producer.close();
        producer = new BalsaProducer<>(
                Map.of("bootstrap.servers", address(1), "linger.ms", "90000"),
                new StringSerializer(),
                new StringSerializer());
        producer.send(new ProducerRecord<>(TOPIC, 0, null, "before"));
        producer.send(new ProducerRecord<>(TOPIC, 1, null, "before"));
        producer.flush();
        Future<RecordMetadata> buffered = producer.send(new ProducerRecord<>(TOPIC, 1, null, "lost"));
        Logger logger = (Logger) LoggerFactory.getLogger("dev.balsa.client.producer");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try (BalsaAdmin admin = new BalsaAdmin(options)) {
            admin.deleteTopic(TOPIC);
            BrokerCalls.create(brokers, 1, TOPIC, 1, 1);
            producer.flush();
            ExecutionException failed = assertThrows(ExecutionException.class, buffered::get);
            assertInstanceOf(UnknownTopicOrPartitionException.class, failed.getCause());
        } finally {
            logger.detachAppender(log);
        }
        assertTrue(log.list.toString().contains("Failed to send 1 records to logs-1"), log.list::toString);
        Future<RecordMetadata> after = producer.send(new ProducerRecord<>(TOPIC, 0, null, "after"));
        producer.flush();
        assertEquals(0, after.get().offset());
    }
}
