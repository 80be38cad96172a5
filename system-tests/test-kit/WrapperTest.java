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
import dev.balsa.junit.Service;
import dev.balsa.junit.StoredRecord;
import dev.balsa.junit.TestClusterException;
import dev.balsa.junit.Verdict;
import java.io.IOException;
import java.nio.file.Path;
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
import org.junit.jupiter.api.function.Executable;

/** Calls what the tutorial does not, so that every method of balsa-junit meets the real control API. */
@BalsaTest
class WrapperTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String[] SERVICE = {System.getProperty("service"), "{kafka} {grpc}"};

    /** Fails if the previous test's service or topic has survived. */
    @BeforeEach
    void createTopic(Balsa balsa) {
        assertTrue(ProcessHandle.current().children().noneMatch(child -> child.info().commandLine().orElse("").contains("directory=$1")));
        balsa.createTopic("orders");
    }

    @RepeatedTest(2)
    void recordsKeepTheirText(Balsa balsa) {
        balsa.createTopic("text", 2, 1, Map.of("retention.ms", "600000"));
        String value = "\"\\\n<\u00e9>";
        balsa.produce("text", List.of(new NewRecord("k", null, 0), new NewRecord(null, value, 1, Map.of("h", "v"))));
        assertEquals(
                List.of(new StoredRecord(0, 0, "k", null, Map.of()), new StoredRecord(1, 0, null, value, Map.of("h", "v"))),
                balsa.records("text"));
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

    @Test
    void serviceGetsItsAddressesAndSignals(Balsa balsa) throws Exception {
        Service service = ready(balsa.service(SERVICE));
        String child = service.sent().get(4);
        assertEquals(List.of(balsa.kafka() + " " + balsa.grpc(), balsa.kafka(), balsa.kafka(), balsa.grpc(), child), service.sent());
        assertEquals(List.of("ready"), service.processed());
        service.freeze();
        awaitState(child, "T");
        service.resume();
        awaitState(child, "RS");
        assertFails("no request for hold on commit.*last words", () -> service.crashAt(balsa.hold(commit()), Duration.ZERO));
        assertFails("rule_never_hit.*last words", balsa::check);
        service.freeze();
        assertEquals(3, service.stop());
        assertTrue(service.output().endsWith("child has stopped\n"));
    }

    @Test
    void serviceEndsWithItsChildren(Balsa balsa) throws Exception {
        Service stopped = ready(balsa.service(SERVICE).env("STUBBORN", "1"));
        assertFails("100 ms of SIGTERM, and was killed.*last words", () -> stopped.stop(Duration.ofMillis(100)));
        awaitState(stopped.sent().get(4), "Z");
        Service killed = ready(balsa.service(SERVICE).group("g"));
        killed.kill();
        awaitState(killed.sent().get(4), "Z");
        assertFails("code 127.*not found", () -> ready(balsa.service("no-such-program")));
        assertEquals(4, balsa.service("sh", "-c", "[ $PWD = / ] && exit 4").directory(Path.of("/")).start().awaitExit());
        ready(balsa.service(SERVICE));
    }

    @Test
    void expectationsCoverIdsAndProgress(Balsa balsa) throws Exception {
        balsa.produce("orders", List.of(new NewRecord(null, "{\"order\": {\"id\": 1}}", 0, Map.of("id", "h1"))));
        Service billing = balsa.service(Class.forName("example.Billing")).group("billing").member("billing").env("FIXED", "1").start();
        balsa.drain("billing", "orders");
        balsa.check(expectations().processed(billing::processed));
        balsa.check(expectations().processed(List.of("h1")).id("header:id"));
        Verdict twice = balsa.verdict(expectations().processed(List.of("1", "1")).id("/order/id").exactlyOnce().allow("processed_twice"));
        assertEquals(List.of(true, 1, "processed_twice"), List.of(twice.passed(), twice.repeats(), twice.allowed().get(0).kind()));
        billing.freeze();
        balsa.produce("orders", "late");
        assertEquals(List.of("stalled"), kinds(balsa.verdict(expectations().group("billing").stallTimeout(Duration.ofMillis(500)))));
        billing.kill();
        assertThrows(TestClusterException.class, () -> balsa.expireSession("billing"));
        balsa.check(expectations().processed(billing.start()::processed));
    }

    /** The script expects this test to fail. */
    @Test
    void serviceThatDiesFailsItsTest(Balsa balsa) {
        Service service = balsa.service("sh", "-c", "exit 5").start();
        while (service.isRunning()) {
            Thread.onSpinWait();
        }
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

    private static Service ready(Service service) {
        service.start().awaitProcessed("ready");
        return service;
    }

    private static void assertFails(String pattern, Executable action) {
        String message = assertThrows(AssertionError.class, action).getMessage();
        assertTrue(message.matches("(?s).*" + pattern + ".*"), message);
    }

    /** A process that is gone counts as a zombie. */
    private static void awaitState(String pid, String states) throws IOException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!states.contains(new ProcessBuilder("ps", "-o", "state=", "-p", pid).start().inputReader().lines().findFirst().orElse("Z"))) {
            assertTrue(System.nanoTime() < deadline, "process " + pid + " is not in one of the states " + states);
        }
    }

    private static List<String> kinds(Verdict verdict) {
        return verdict.findings().stream().map(Verdict.Finding::kind).toList();
    }
}
