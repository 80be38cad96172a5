package dev.balsa.testkit;

import static dev.balsa.testkit.Control.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.JsonObject;
import dev.balsa.testkit.cluster.Polling;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The verdict covers progress, order and effects, and gives only remedies that the evidence supports. */
@Tag("full")
class VerdictTest extends SharedCluster {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final String AT_ONCE = "'stall_timeout_ms': 0, ";

    private KafkaProducer<String, String> producer(Map<String, Object> more) {
        Map<String, Object> options = new HashMap<>(more);
        options.putAll(Map.of("bootstrap.servers", kit.addresses.kafka(), "client.id", "shop"));
        return new KafkaProducer<>(options, new StringSerializer(), new StringSerializer());
    }

    private KafkaConsumer<String, String> consumer() {
        var consumer = new KafkaConsumer<>(
                Map.<String, Object>of(
                        "bootstrap.servers",
                        kit.addresses.kafka(),
                        "client.id",
                        "biller",
                        "group.id",
                        "billing",
                        "enable.auto.commit",
                        false,
                        "auto.offset.reset",
                        "earliest",
                        "fetch.max.wait.ms",
                        50),
                new StringDeserializer(),
                new StringDeserializer());
        consumer.subscribe(List.of("orders"));
        return consumer;
    }

    private static void readThrough(KafkaConsumer<String, String> consumer, long offset) {
        Polling.await(
                Duration.ofSeconds(60),
                () -> consumer.poll(Duration.ofMillis(20)).records(ORDERS).stream()
                        .anyMatch(record -> record.offset() == offset),
                () -> "offset " + offset + " has not arrived");
    }

    private void order(String... values) {
        kit.post("/records", "{'topic': 'orders', 'records': ['" + String.join("', '", values) + "']}");
    }

    @ParameterizedTest
    @EnumSource
    void consumerThatStopsAfterARejectedCommitIsStalled(Listener listener) {
        order("o-1");
        try (var reader = listener.reader(kit, false, "heartbeat.interval.ms=2000")) {
            reader.pollUntilCount(1);
            kit.rule("'on': 'commit', 'do': 'error', 'error': 'UNKNOWN_MEMBER_ID'");
            assertThrows(RuntimeException.class, reader.commit()::run);
        }
        order("o-2", "o-3");

        assertContains(
                kit.assertFindings(AT_ONCE + "'processed': ['o-1']", "stalled"),
                "backlog of 2 records",
                "for its commit request",
                "keep polling");
        assertContains(
                kit.send("POST", "/drain", "{'group': 'billing', 'timeout_ms': 0}")
                        .body(),
                "for its commit request");
        kit.assertFindings("");
    }

    @Test
    void commitThatTheBrokerRejectsIsOnTheTimeline() {
        order("o-1");
        try (var consumer = consumer()) {
            readThrough(consumer, 0);
            String rule = kit.rule("'on': 'commit', 'do': 'hold'");
            var expiry = CompletableFuture.runAsync(() -> {
                kit.post(rule + "/wait", "");
                kit.fault("'do': 'expire_session', 'group': 'billing'");
                kit.call("DELETE", rule, "");
            });
            assertThrows(KafkaException.class, consumer::commitSync);
            expiry.join();
        }
        assertContains(kit.send("GET", "/timeline", "").body(), "gets UNKNOWN_MEMBER_ID for its commit request");
    }

    @Test
    void stallWithoutAnErrorHasNoRemedyAndAConsumerThatCatchesUpHasNone() {
        order("o-1", "o-2", "o-3");
        try (var consumer = consumer()) {
            readThrough(consumer, 2);
            String report = kit.assertFindings(AT_ONCE + "'processed': []", "stalled");
            assertContains(report, "backlog of 3 records");
            assertFalse(report.contains("fix:"), report);

            consumer.commitSync();
            kit.assertFindings(AT_ONCE + "'group': 'billing'");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void commitOfTheLastOffsetIsBehind(int plus) {
        order("o-1", "o-2");
        try (var consumer = consumer()) {
            readThrough(consumer, 1);
            consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(1 + plus)));
        }
        String expectations = AT_ONCE + "'processed': ['o-1', 'o-2']";
        if (plus == 1) {
            kit.assertFindings(expectations);
        } else {
            assertContains(kit.assertFindings(expectations, "commit_behind"), "plus one");
        }
    }

    @Test
    void commitThatIsRepeatedAfterALaterOneIsBehind() {
        order("o-1");
        try (var consumer = consumer()) {
            readThrough(consumer, 0);
            kit.rule("'on': 'commit', 'do': 'error', 'error': 'OFFSET_METADATA_TOO_LARGE', 'applied': true");
            assertThrows(KafkaException.class, consumer::commitSync);
            order("o-2");
            readThrough(consumer, 1);
            consumer.commitSync();
            kit.assertFindings("");
            consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(1)));
            assertContains(kit.assertFindings("", "commit_behind"), "moved it back", "do not repeat a failed commit");

            consumer.seek(ORDERS, 1);
            readThrough(consumer, 1);
            kit.assertFindings("");
        }
    }

    @ParameterizedTest
    @CsvSource({"k, k, false, reordered", "k, other, false, ''", "k, k, true, 'duplicated reordered'"})
    void retryAfterALaterRecordOfItsKeyIsReordered(String key, String laterKey, boolean isApplied, String kinds)
            throws Exception {
        kit.rule("'on': 'produce', 'do': 'error', 'error': 'REQUEST_TIMED_OUT', 'applied': " + isApplied);
        try (var producer = producer(Map.of("enable.idempotence", false, "retries", 0))) {
            var first = new ProducerRecord<>("orders", 0, 1_000L + System.currentTimeMillis(), key, "v1");
            assertThrows(ExecutionException.class, producer.send(first)::get);
            producer.send(new ProducerRecord<>("orders", laterKey, "v2")).get();
            producer.send(first).get();
        }
        String report = kit.assertFindings("", kinds.isEmpty() ? new String[0] : kinds.split(" "));
        // The retry has the timestamp of its first attempt, as if the producer had made it.
        assertFalse(report.contains("leave retries to the producer"), report);
        assertEquals(!kinds.isEmpty(), report.contains("enable.idempotence=true"), report);
    }

    @Test
    void valueThatReturnsIsNotReordered() throws Exception {
        try (var producer = producer(Map.of())) {
            for (String value : List.of("on", "off", "on")) {
                producer.send(new ProducerRecord<>("orders", "lamp", value)).get();
            }
        }
        kit.assertFindings("");
    }

    @Test
    void faultOfAnotherClientAndTopicIsNotBlamed() throws Exception {
        order("o-1");
        try (var consumer = consumer()) {
            readThrough(consumer, 0);
            consumer.commitSync();
        }
        kit.rule("'on': 'produce', 'do': 'lose_request', 'topic': 'audit'");
        try (var producer = producer(Map.of())) {
            producer.send(new ProducerRecord<>("audit", "a-1")).get();
        }
        String report = kit.assertFindings("'processed': []", "committed_unprocessed");
        assertFalse(report.contains("fault:"), report);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/order/id", "header:order"})
    void recordsAreNamedByAFieldOrAHeaderAndRepeatsAreCounted(String id) {
        for (int order = 7; order <= 8; order++) {
            String value = "{\\'order\\': {\\'id\\': " + order + "}}";
            kit.post(
                    "/records",
                    "{'topic': 'orders', 'records': [{'value': '" + value + "', 'headers': {'order': " + order
                            + "}}]}");
        }
        try (var consumer = consumer()) {
            readThrough(consumer, 1);
            consumer.commitSync();
        }
        String named = "'id': '" + id + "', ";
        kit.assertFindings(named + "'processed': ['7', '8'], 'sent': ['8']");
        kit.assertFindings(named + "'processed': ['7']", "committed_unprocessed");
        JsonObject verdict = kit.post(
                "/verdict",
                "{" + named + "'processed': [7, 7, 7, 8], 'exactly_once': true, 'allow': ['processed_twice']}");
        assertEquals(2, verdict.get("repeats").getAsInt());
        assertEquals(List.of("processed_twice"), Control.fieldOfEach(verdict, "allowed", "kind"));
        assertEquals(List.of(), Control.fieldOfEach(verdict, "findings", "kind"));
    }

    private static void transact(
            KafkaProducer<String, String> producer,
            KafkaConsumer<String, String> consumer,
            String invoice,
            long offset) {
        producer.beginTransaction();
        // With a linger, the offsets reach the broker before the output does.
        producer.sendOffsetsToTransaction(Map.of(ORDERS, new OffsetAndMetadata(offset)), consumer.groupMetadata());
        var _ = producer.send(new ProducerRecord<>("invoices", invoice));
        producer.flush();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void abortedOutputMustBeProducedAgain(boolean rewinds) {
        order("o-1");
        try (var consumer = consumer();
                var producer = producer(Map.of("transactional.id", "t"))) {
            producer.initTransactions();
            readThrough(consumer, 0);
            transact(producer, consumer, "i-1", 1);
            kit.fault("'do': 'move_leader', 'topic': 'invoices'");
            producer.abortTransaction();
            if (rewinds) {
                consumer.seek(ORDERS, 0);
                readThrough(consumer, 0);
                transact(producer, consumer, "i-1", 1);
                producer.commitTransaction();
            }
            order("o-2");
            readThrough(consumer, 1);
            transact(producer, consumer, "i-2", 2);
            producer.commitTransaction();
        }
        if (rewinds) {
            kit.assertFindings("");
        } else {
            assertContains(kit.assertFindings("", "committed_unprocessed"), "i-1", "seek");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void equalOutputOfTwoTransactionsIsRepeatedOnlyForTheSameInput(boolean isSameInput) {
        order("o-1", "o-2");
        try (var consumer = consumer();
                var producer = producer(Map.of("transactional.id", "t"))) {
            producer.initTransactions();
            readThrough(consumer, 1);
            for (long offset : List.of(1L, isSameInput ? 1L : 2L)) {
                transact(producer, consumer, "paid", offset);
                producer.commitTransaction();
            }
        }
        kit.assertFindings("", isSameInput ? new String[] {"output_repeated"} : new String[0]);
    }

    @Test
    void openTransactionIsNamedAsWhatHoldsTheReadersBack() throws Exception {
        order("o-1");
        try (var reader = Listener.KAFKA.reader(kit, false, "isolation.level=read_committed");
                var writer = Listener.KAFKA.writer(kit, "transactional.id=forgotten")) {
            reader.pollUntilCount(1);
            reader.commit().run();
            writer.transaction("init");
            writer.transaction("begin");
            writer.send("orders", "open");
            kit.assertFindings(AT_ONCE + "'processed': ['o-1']");
            order("o-2");
            assertContains(
                    kit.assertFindings(AT_ONCE + "'processed': ['o-1']", "stalled"),
                    "\"forgotten\" holds back",
                    "offset 1");
        }
    }
}
