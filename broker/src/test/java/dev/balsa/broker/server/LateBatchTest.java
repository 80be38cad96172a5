package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringSerializer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A batch stays in flight between client and broker for longer than the producer's delivery timeout. */
@Tag("full")
class LateBatchTest {
    private static final String LATE = "late";

    @TempDir
    Path directory;

    @Test
    void expiredBatchIsNotAppendedAfterLaterBatches() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1);
                StallingRelay relay = new StallingRelay(brokers.clientPort(1), LATE)) {
            brokers.option("advertised.listener", relay.address()).start(1);
            BrokerCalls.awaitReady(brokers);
            BrokerCalls.create(brokers, 1, "logs", 1, 1);
            Map<String, Object> options = Map.of(
                    "bootstrap.servers", relay.address(), "delivery.timeout.ms", 1_000, "request.timeout.ms", 1_000);
            try (BalsaProducer<String, String> producer =
                    new BalsaProducer<>(options, new StringSerializer(), new StringSerializer())) {
                producer.send(new ProducerRecord<>("logs", "first")).get();
                ExecutionException failed = assertThrows(
                        ExecutionException.class,
                        () -> producer.send(new ProducerRecord<>("logs", LATE)).get());
                assertFalse(assertInstanceOf(ClientTimeoutException.class, failed.getCause())
                        .definitelyNotWritten());
                producer.send(new ProducerRecord<>("logs", "next")).get();
                relay.endStall();
                Awaitility.await()
                        .until(() -> relay.lateResponses().contains("PRODUCER_FENCED")
                                || BrokerCalls.fetchAll(brokers, 1, "logs", 0).contains(LATE));
                assertEquals(List.of("first", "next"), BrokerCalls.fetchAll(brokers, 1, "logs", 0));
            }
        }
    }
}
