package dev.balsa.console;

import static dev.balsa.console.LocalCluster.at;
import static dev.balsa.console.LocalCluster.each;
import static dev.balsa.console.LocalCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringSerializer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The record browser and invalid requests. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SingleBrokerTest {
    private LocalCluster cluster;
    private BalsaAdmin admin;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = new LocalCluster(directory, 1);
        cluster.start(1, Map.of("auto.create.topics.enable", "true"));
        cluster.awaitReady();
        admin = new BalsaAdmin(cluster.clientOptions(Map.of()));
        admin.createTopic(new NewTopic("empty", 1, 1));
    }

    @AfterAll
    void stop() {
        admin.close();
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "/api/records?topic=empty | | 400 INVALID_REQUEST",
                "/api/records?topic=empty&partition=x | | 400 INVALID_REQUEST",
                "/api/records?topic=empty&partition=0&limit=201 | | 400 INVALID_REQUEST",
                "/api/records?topic=empty&partition=0&isolation=x | | 400 INVALID_REQUEST",
                "/api/records?topic=empty&partition=1 | | 404 UNKNOWN_PARTITION",
                "/api/record?topic=empty&partition=0&offset=0 | | 400 OFFSET_OUT_OF_RANGE",
                "/api/topic?topic=absent | | 404 UNKNOWN_TOPIC",
                "/api/group?group=absent | | 404 UNKNOWN_GROUP",
                "/api/produce?topic=absent&partition=0 | {} | 404 UNKNOWN_TOPIC",
                "/api/produce?topic=empty&partition=0 | null | 400 INVALID_REQUEST",
                "/api/produce?topic=empty&partition=0 | {'value': | 400 INVALID_REQUEST",
                "/api/produce?topic=empty&partition=0 | {'value':'?'} | 400 INVALID_REQUEST",
                "/api/produce?topic=empty&partition=0 | {'headers':[null]} | 400 INVALID_REQUEST",
                "/api/produce?topic=empty&partition=0 | {'headers':[{'key':'\377'}]} | 400 INVALID_REQUEST",
                "/api/faults/inject?broker=1&leaseMs=1000 | {'kind':'pause'} | 400 FAULT_INJECTION_OFF",
                "/api/faults/heal?broker=9&id=1 | {} | 404 UNKNOWN_BROKER",
            })
    void explainsBadRequests(String target, String body, String expected) {
        eventually(() -> assertEquals(
                expected, (body == null ? cluster.get(1, target) : cluster.post(1, target, body)).error()));
    }

    @Test
    void keepsBinaryDataHeadersAndTombstonesApart() throws Exception {
        admin.createTopic(new NewTopic("kinds", 1, 1));
        String produce = "/api/produce?topic=kinds&partition=0";
        cluster.post(1, produce, "{'key':'AP8=','value':'','headers':[{'key':'a','value':'AQ=='},{'key':'a'}]}")
                .json();
        assertEquals("{\"offset\":1}", cluster.post(1, produce, "{}").text());

        JsonElement records = records("topic=kinds").get("records");
        assertEquals("AP8=", at(records, "0.key.bytes").getAsString());
        assertEquals(0, at(records, "0.value.size").getAsInt());
        assertEquals("AQ==", at(records, "0.headers.0.value.bytes").getAsString());
        assertNull(at(records, "0.headers.1.value"));
        assertNull(at(records, "1.key"));
        assertNull(at(records, "1.value"));
    }

    @Test
    void truncatesLargeValuesExceptInADownload() throws Exception {
        admin.createTopic(new NewTopic("large", 1, 1));
        String value = "0123456789".repeat(90_000);
        try (var producer = producer(Map.of())) {
            for (int i = 0; i < 3; i++) {
                producer.send(new ProducerRecord<>("large", value)).get();
            }
        }
        Reply list = cluster.get(1, "/api/records?topic=large&partition=0");
        assertTrue(list.body().length < 2_000, list::text);
        assertEquals(900_000, at(list.json(), "records.0.value.size").getAsInt());
        assertEquals(1, at(list.json(), "position.nextOffset").getAsInt());
        assertTrue(
                cluster.get(1, "/api/record?topic=large&partition=0&offset=2").body().length < 400_000);

        Reply download = cluster.get(1, "/api/record/value?topic=large&partition=0&offset=2");
        assertEquals(value, download.text());
        assertTrue(download.head().contains("Content-Disposition: attachment"));
        assertTrue(download.head().contains("Content-Type: application/octet-stream"));
    }

    @Test
    void seeksWithinACompressedBatch() throws Exception {
        admin.createTopic(new NewTopic("seek", 1, 1));
        long nowMs = System.currentTimeMillis();
        try (var producer = producer(Map.of("compression.type", "gzip", "linger.ms", 60_000))) {
            for (int i = 0; i < 10; i++) {
                var _ = producer.send(new ProducerRecord<>("seek", 0, nowMs + i, "key", "value".repeat(20)));
            }
        }
        admin.deleteRecords(new TopicPartition("seek", 0), 2);
        assertEquals(List.of("2", "3"), offsets("topic=seek&limit=2"));
        assertEquals(List.of("5"), offsets("topic=seek&offset=5&limit=1"));
        assertEquals(List.of("8", "9"), offsets("topic=seek&offset=3&last=2"));
        assertEquals(List.of("7", "8", "9"), offsets("topic=seek&timestampMs=" + (nowMs + 7)));
        assertEquals(List.of(), offsets("topic=seek&timestampMs=" + (nowMs + 10)));
        assertEquals(List.of(), offsets("topic=seek&offset=1000"));
    }

    @Test
    void readCommittedHidesAbortedAndOpenTransactions() throws Exception {
        admin.createTopic(new NewTopic("isolated", 1, 1));
        try (var producer = producer(Map.of("transactional.id", "isolated"))) {
            producer.initTransactions();
            for (Runnable end : List.<Runnable>of(producer::abortTransaction, producer::commitTransaction, () -> {})) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("isolated", "value")).get();
                end.run();
            }
            assertEquals(List.of("0", "1", "2"), offsets("topic=isolated"));
            assertEquals(List.of("1"), offsets("topic=isolated&isolation=read_committed"));
            assertEquals(
                    2,
                    records("topic=isolated&isolation=read_committed")
                            .get("endOffset")
                            .getAsInt());
        }
    }

    private BalsaProducer<String, String> producer(Map<String, Object> options) {
        return new BalsaProducer<>(cluster.clientOptions(options), new StringSerializer(), new StringSerializer());
    }

    private JsonObject records(String query) throws IOException {
        return cluster.get(1, "/api/records?partition=0&" + query).object();
    }

    private List<String> offsets(String query) throws IOException {
        return each(records(query).get("records"), "offset");
    }
}
