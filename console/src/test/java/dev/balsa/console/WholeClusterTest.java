package dev.balsa.console;

import static dev.balsa.console.LocalCluster.at;
import static dev.balsa.console.LocalCluster.each;
import static dev.balsa.console.LocalCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.client.serialization.StringSerializer;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each console reaches the whole cluster, including broker 3, which has no HTTP listener. */
class WholeClusterTest {
    private static final List<Integer> CONSOLES = List.of(1, 2);
    private static final String NAME = "a/b <c>";
    private static final String ENCODED_NAME = URLEncoder.encode(NAME, StandardCharsets.UTF_8);

    private LocalCluster cluster;

    @Test
    void followsAClusterFromBootstrapToAStoppedBroker(@TempDir Path directory) throws Exception {
        try (LocalCluster started = new LocalCluster(directory, 3)) {
            cluster = started;
            cluster.start(1, Map.of("fault.injection.enable", "true"));
            assertEquals("503 STARTING", cluster.get(1, "/api/cluster").error());
            cluster.start(2, Map.of("fault.injection.enable", "true"));
            cluster.start(3, Map.of("fault.injection.enable", "true", "http.listener", ""));
            cluster.awaitReady();
            try (var admin = new BalsaAdmin(cluster.clientOptions(Map.of()))) {
                admin.createTopic(new NewTopic("single", 3, 1));
                admin.createTopic(new NewTopic("triple", 1, 3));
                readsAndWritesEveryPartition();
                describesAGroup();
                abortsATransaction();
                healsAPausedBroker();
                admin.transferLeadership(new TopicPartition("triple", 0), OptionalInt.of(3));
            }
            explainsAStoppedBroker();
        }
    }

    private void readsAndWritesEveryPartition() throws IOException {
        for (int partition = 0; partition < 3; partition++) {
            String query = "?topic=single&partition=" + partition;
            for (int id : CONSOLES) {
                eventually(() -> cluster.get(id, "/api/records" + query).json());
                cluster.post(id, "/api/produce" + query, "{'value':'" + id + "AAA'}")
                        .json();
            }
            for (int id : CONSOLES) {
                JsonElement records =
                        cluster.get(id, "/api/records" + query).object().get("records");
                assertEquals(List.of("1AAA", "2AAA"), each(records, "value.bytes"));
            }
        }
        eventually(() -> {
            JsonElement stats = cluster.get(1, "/api/stats").json();
            assertEquals("2", String.valueOf(at(stats, "0.value.topics.single.producedRecords")));
            assertEquals("2", String.valueOf(at(stats, "1.value.topics.single.producedRecords")));
            assertTrue(at(stats, "2.error").getAsString().contains("http.listener"));
        });
    }

    private void describesAGroup() {
        Map<String, Object> options = cluster.clientOptions(Map.of("group.id", "readers", "enable.auto.commit", false));
        try (var consumer = new BalsaConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("single"));
            Awaitility.await().atMost(Duration.ofSeconds(60)).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(10));
                return consumer.assignment().size() == 3;
            });
            consumer.commitSync(Map.of(new TopicPartition("single", 0), new OffsetAndMetadata(1)));
            for (int id : CONSOLES) {
                eventually(() -> {
                    assertEquals("readers", text(id, "/api/groups?filter=READ", "groups.0.group"));
                    assertEquals(
                            "[]",
                            cluster.get(id, "/api/groups?filter=x")
                                    .object()
                                    .get("groups")
                                    .toString());
                    assertEquals("3", text(id, "/api/group?group=readers", "members.0.assigned"));
                    assertEquals("MEMBER_JOINED", text(id, "/api/group?group=readers", "history.0.events.0.cause"));
                    assertEquals("1", text(id, "/api/group/lag?group=readers", "lagRecords"));
                    assertEquals(
                            "404 UNKNOWN_GROUP",
                            cluster.get(id, "/api/group?group=absent").error());
                });
            }
        }
    }

    private void abortsATransaction() throws Exception {
        Map<String, Object> options = cluster.clientOptions(Map.of("transactional.id", NAME));
        try (var producer = new BalsaProducer<>(options, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("triple", "value")).get();
            String describe = "/api/transaction?id=" + ENCODED_NAME;
            for (int id : CONSOLES) {
                eventually(() -> {
                    assertEquals(NAME, text(id, "/api/transactions?unfinished=true", "transactions.0.id"));
                    assertEquals("triple", text(id, describe, "partitions.0.topic"));
                });
            }
            int other = text(1, describe, "coordinator").equals("1") ? 2 : 1;
            assertEquals(
                    "{\"aborted\":true}",
                    cluster.post(other, "/api/transaction/abort?id=" + ENCODED_NAME, "{}")
                            .text());
            eventually(() -> assertEquals("COMPLETE_ABORT", text(other, describe, "state")));
        }
    }

    private void healsAPausedBroker() throws IOException {
        String inject = "/api/faults/inject?broker=3&leaseMs=600000";
        assertEquals(
                "400 INVALID_REQUEST",
                cluster.post(1, inject, "{'kind':'drop-messages','amount':101}").error());
        String id =
                cluster.post(1, inject, "{'kind':'pause'}").object().get("id").getAsString();
        eventually(() -> assertEquals("pause", text(2, "/api/faults", "2.value.0.fault.kind")));
        assertEquals(
                id,
                at(cluster.post(2, "/api/faults/heal?broker=3&id=" + id, "{}").json(), "ids.0")
                        .getAsString());
        eventually(() -> assertEquals(
                "[]", cluster.get(1, "/api/cluster").object().get("problems").toString()));
    }

    private void explainsAStoppedBroker() {
        // A pattern for the JSON of a burst, since other partitions may have moved as well.
        Pattern fromThree = Pattern.compile("\"from\":3,[^\\]]*\"triple\"");
        eventually(() -> assertEquals("3", text(1, "/api/cluster", "topics.3.partitions.0.leader")));
        cluster.stop(3);
        for (int id : CONSOLES) {
            eventually(() -> {
                JsonObject health = cluster.get(id, "/api/cluster").object();
                assertEquals(
                        List.of("BROKER_UNREACHABLE", "LEADERLESS", "UNDER_REPLICATED"),
                        each(health.get("problems"), "kind").stream().distinct().toList());
                assertEquals(List.of("true", "true", "false"), each(health.get("brokers"), "alive"));
                String elections = cluster.get(id, "/api/elections").text();
                assertTrue(fromThree.matcher(elections).find(), elections);
            });
        }
    }

    private String text(int id, String target, String path) throws IOException {
        return at(cluster.get(id, target).json(), path).getAsString();
    }
}
