import static dev.balsa.junit.Expectations.expectations;
import static dev.balsa.junit.Requests.commit;
import static dev.balsa.junit.Requests.endTransaction;
import static dev.balsa.junit.Requests.fetch;
import static dev.balsa.junit.Requests.heartbeat;
import static dev.balsa.junit.Requests.join;
import static dev.balsa.junit.Requests.metadata;
import static dev.balsa.junit.Requests.produce;
import static dev.balsa.junit.Target.broker;
import static dev.balsa.junit.Target.coordinator;
import static dev.balsa.junit.Target.leader;
import static dev.balsa.junit.Target.transactionCoordinator;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.junit.Balsa;
import dev.balsa.junit.BalsaTest;
import dev.balsa.junit.Expectations.Position;
import dev.balsa.junit.NewRecord;
import dev.balsa.junit.Rule;
import dev.balsa.junit.StoredRecord;
import dev.balsa.junit.TestClusterException;
import dev.balsa.junit.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

/** Calls what the tutorial does not, so that every method of balsa-junit meets the real control API. */
@BalsaTest
class WrapperTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** Fails if the previous test's topic has survived the reset. */
    @BeforeEach
    void createTopic(Balsa balsa) {
        balsa.createTopic("orders");
    }

    @RepeatedTest(2)
    void recordsKeepTheirText(Balsa balsa) {
        balsa.createTopic("text", 2, 1, Map.of("retention.ms", "600000"));
        String value = "\"\\\n<\u00e9>";
        balsa.produce("text", List.of(new NewRecord("k", null, 0), new NewRecord(null, value, 1)));
        assertEquals(
                List.of(new StoredRecord(0, 0, "k", null), new StoredRecord(1, 0, null, value)), balsa.records("text"));
        balsa.check(expectations().uniqueKeys("text"));
    }

    @Test
    void brokerFaultsReachTheirTargets(Balsa balsa) {
        int first = balsa.brokerId(leader("orders"));
        assertNotEquals(first, balsa.moveLeader("orders", 0));
        balsa.moveLeader("orders", 0, first);
        assertEquals(first, balsa.kill(leader("orders", 0)));
        balsa.start(first);
        balsa.resume(balsa.pause(broker(2)));
        assertEquals(3, balsa.restart(broker(3)));
        assertEquals(1, balsa.stop(broker(1)));
        balsa.heal();
        balsa.rollingRestart();
        assertEquals("not_found", assertThrows(TestClusterException.class, () -> balsa.kill(leader("a b&c"))).code());
    }

    @Test
    void idempotentProducerSurvivesEveryRule(Balsa balsa) throws Exception {
        var text = new StringSerializer();
        try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", balsa.kafka(), "client.id", "c"), text, text)) {
            balsa.delay(metadata().clientId("c").always(), Duration.ofMillis(1));
            balsa.loseRequest(produce().skip(1).times(2));
            balsa.killBroker(produce().skip(2).applied(true));
            for (int i = 0; i < 4; i++) {
                producer.send(new ProducerRecord<>("orders", "o-" + i)).get();
            }
            balsa.heal();
            balsa.loseUnreplicated(produce().clientId("c"))
                    .during(() -> producer.send(new ProducerRecord<>("orders", "unreplicated")).get());
            balsa.unavailable("orders", Duration.ofSeconds(1));
            producer.send(new ProducerRecord<>("orders", "late")).get();
            try (Rule held = balsa.hold(produce().times(2))) {
                Future<?> sent = producer.send(new ProducerRecord<>("orders", "held"));
                held.await();
                held.drop();
                held.await(2, TIMEOUT);
                held.release();
                sent.get();
                assertEquals(2, held.hits());
            }
        }
        assertEquals(7, balsa.records("orders").size());
        balsa.check();
    }

    @Test
    void groupFaultsAndExpectationsNameTheGroup(Balsa balsa) {
        balsa.produce("orders", "o-1");
        List.of(join().group("g"), fetch().topic("orders"), commit()).forEach(each -> balsa.delay(each, Duration.ofMillis(1)));
        var text = new StringDeserializer();
        Map<String, Object> options = Map.of("bootstrap.servers", balsa.kafka(), "group.id", "g", "client.id", "c",
                "auto.offset.reset", "earliest", "enable.auto.commit", false, "heartbeat.interval.ms", 100);
        try (var consumer = new KafkaConsumer<>(options, text, text)) {
            consumer.subscribe(List.of("orders"));
            assertEquals(1, consumer.poll(TIMEOUT).count());
            consumer.commitSync();
            balsa.delay(heartbeat(), Duration.ofMillis(1)).await();
            balsa.drain("g", TIMEOUT, "orders");
            int first = balsa.brokerId(coordinator("g"));
            assertNotEquals(first, balsa.moveCoordinator("g"));
            balsa.moveCoordinator("g", first);
            balsa.rebalance("g", false);
            assertEquals(List.of(consumer.groupMetadata().memberId()), balsa.expireSession("g", "c"));
        }
        balsa.check(expectations().group("g").processedPositions(List.of(new Position("orders", 0, 0))));
        assertEquals(List.of("committed_unprocessed"), kinds(balsa.verdict(expectations().processed(List.of()))));
        assertEquals(List.of("processed_twice"), kinds(balsa.verdict(expectations().processed(List.of("o-1", "o-1")).exactlyOnce())));
    }

    @Test
    void abortedTransactionCannotCommit(Balsa balsa) throws Exception {
        var text = new StringSerializer();
        try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", balsa.kafka(), "transactional.id", "t"), text, text)) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("orders", "o-1")).get();
            assertTrue(balsa.brokerId(transactionCoordinator("t")) > 0);
            balsa.abortTransaction("t");
            balsa.loseRequest(endTransaction().transactionalId("t"));
            assertThrows(KafkaException.class, producer::commitTransaction);
        }
        assertEquals(List.of(), balsa.records("orders"));
    }

    @Test
    void checkReportsARuleThatNeverHitOnlyOnce(Balsa balsa) {
        balsa.unavailable("orders").close();
        assertThrows(AssertionError.class, balsa::check);
    }

    /** The script expects this test to fail. */
    @Test
    void ruleThatNeverHitFailsItsTest(Balsa balsa) {
        balsa.loseResponse(produce().topic("odrers"));
    }

    @Nested
    class NestedClass {
        @Test
        void inheritsTheOptions(Balsa balsa) {
            assertEquals(3, balsa.grpc().split(",").length);
        }

        @BalsaTest(brokers = 1, processes = true, config = "num.partitions=2")
        void methodOverridesTheOptions(Balsa balsa) {
            assertEquals(1, balsa.kafka().split(",").length);
            balsa.produce("automatic", List.of(new NewRecord("k", "v")));
        }
    }

    private static List<String> kinds(Verdict verdict) {
        return verdict.findings().stream().map(Verdict.Finding::kind).toList();
    }
}
