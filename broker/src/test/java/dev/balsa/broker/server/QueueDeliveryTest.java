package dev.balsa.broker.server;

import static dev.balsa.broker.server.AuthorizedCluster.ADMIN;
import static dev.balsa.broker.server.AuthorizedCluster.BROKERS;
import static dev.balsa.broker.server.AuthorizedCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.ClientQuota;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.ReceiveResponse;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RedriveQueueResponse;
import io.grpc.MethodDescriptor;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Receiving, acknowledging, dead letters and redrive on real brokers. Each test's group has the name of its topic. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class QueueDeliveryTest {
    private static final String WAIT = " wait_ms: 30000 ";
    private static final String RECORD = "records {value: 'v'} ";

    private AuthorizedCluster cluster;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = new AuthorizedCluster(directory);
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void partitionsOfAllBrokersTakeTurns() {
        createQueue("fair", 6, Map.of());
        for (int partition = 0; partition < 6; partition++) {
            produce("fair", partition, RECORD.repeat(50));
        }
        List<Delivery> received = IntStream.range(0, 18)
                .mapToObj(_ -> take(1, "fair", 1).getFirst())
                .toList();
        assertEquals(6, received.stream().map(Delivery::getPartition).distinct().count());
        assertEquals(18, describe("fair").getCounts().getLocked());
        BROKERS.forEach(broker -> assertEquals(Set.of(), acknowledge(broker, ADMIN, "fair", "ACCEPT", received)));
        assertEquals(18, describe("fair").getCounts().getAccepted());
    }

    @Test
    void waitingCallsAtAllBrokersShareNewRecords() {
        createQueue("waits", 3, Map.of());
        var calls = IntStream.range(0, 9)
                .mapToObj(i -> receive(1 + i % 3, ADMIN, "waits", WAIT))
                .toList();
        BROKERS.forEach(broker -> assertEquals(
                0, receive(broker, ADMIN, "waits", "wait_ms: 20").response().getDeliveriesCount()));
        produce("waits", 1, RECORD.repeat(9));
        assertEquals(
                9,
                calls.stream()
                        .map(call ->
                                call.response().getDeliveries(0).getRecord().getOffset())
                        .distinct()
                        .count());
    }

    @Test
    void badReceiptsFailAloneAndChangeNothing() {
        createQueue("receipts", 1, Map.of());
        produce("receipts", 0, RECORD.repeat(2));
        List<Delivery> held = take(1, "receipts", 2);
        assertEquals(Set.of("INVALID_RECEIPT"), acknowledge(2, ADMIN, "other", "ACCEPT", held));
        assertEquals(Set.of("INVALID_REQUEST"), acknowledge(2, ADMIN, "receipts", "UNSPECIFIED", held));
        assertEquals(
                Set.of("INVALID_RECEIPT"),
                acknowledge(
                        3,
                        ADMIN,
                        "receipts",
                        "RELEASE delay_ms: 0",
                        List.of(Delivery.getDefaultInstance(), held.getFirst())));
        assertEquals(2, take(2, "receipts", 1).getFirst().getDeliveryCount());
        assertEquals(Set.of("STALE_RECEIPT"), acknowledge(1, ADMIN, "receipts", "ACCEPT", held));
        assertEquals(1, describe("receipts").getCounts().getAccepted());
        assertEquals(
                Set.of("NOT_LEADER"),
                receive(cluster.leader("receipts") % 3 + 1, ADMIN, "receipts", WAIT + "no_forward: true")
                        .errors());

        var waiting = receive(1, ADMIN, "receipts", WAIT);
        cluster.admin().deleteTopic("receipts");
        assertEquals(Set.of("UNKNOWN_TOPIC"), waiting.errors());
        createQueue("receipts", 1, Map.of());
        assertEquals(Set.of("INVALID_RECEIPT"), acknowledge(1, ADMIN, "receipts", "ACCEPT", held));
    }

    @Test
    void revocationEndsWaitsAndAcknowledgements() {
        createQueue("revoked", 1, Map.of());
        List<AclBinding> acls = addReader("revoked", "revoked");
        produce("revoked", 0, RECORD);
        List<Delivery> held = receive(1, "revoked", "revoked", WAIT).response().getDeliveriesList();
        var calls = BROKERS.stream()
                .map(broker -> receive(broker, "revoked", "revoked", "wait_ms: 60000"))
                .toList();
        BROKERS.forEach(broker -> assertEquals(Set.of(), acknowledge(broker, "revoked", "revoked", "RENEW", held)));

        cluster.admin().security().deleteAcls(List.of(acls.getLast()));
        Set<String> denied = Set.of("TOPIC_AUTHORIZATION_FAILED");
        assertTimeout(Duration.ofSeconds(20), () -> calls.forEach(call -> assertEquals(denied, call.errors())));
        BROKERS.forEach(broker -> assertEquals(denied, acknowledge(broker, "revoked", "revoked", "ACCEPT", held)));
    }

    @Test
    void callerOverItsQuotaLocksNothing() {
        createQueue("metered", 1, Map.of());
        cluster.admin()
                .security()
                .setQuota(new ClientQuota("User:metered", OptionalLong.empty(), OptionalLong.of(1_024)));
        addReader("metered", "metered");
        produce("metered", 0, record("x".repeat(100_000)).repeat(2));
        assertEquals(
                1,
                receive(1, "metered", "metered", WAIT + "max_records: 2")
                        .response()
                        .getDeliveriesCount());
        assertEquals(
                Set.of("THROTTLED"),
                receive(1, "metered", "metered", "wait_ms: 10").errors());
        assertEquals(1, describe("metered").getCounts().getLocked());
    }

    @Test
    void limitsApplyToDecompressedRecordsAndTheirHeaders() {
        createQueue("packed", 1, Map.of("compression.type", "zstd"));
        produce("packed", 0, record("x".repeat(20_000)).repeat(6));
        for (int broker : BROKERS) {
            assertEquals(
                    2,
                    receive(broker, ADMIN, "packed", WAIT + "max_records: 9 max_bytes: 50000")
                            .response()
                            .getDeliveriesCount());
        }
        for (int i = 0; i < 3; i++) {
            produce("packed", 0, "records {" + "headers {} ".repeat(50_000) + "}");
        }
        int count =
                receive(1, ADMIN, "packed", WAIT + "max_records: 9").response().getDeliveriesCount();
        assertTrue(count < 3);
        assertEquals(1, take(1, "packed", 3 - count).getLast().getDeliveryCount());
    }

    @Test
    void deadLettersKeepTheRecordAndARedriveRestoresIt() {
        createQueue("jobs", 3, Map.of());
        addDeadLetterTopic("jobs", Map.of("message.timestamp.before.max.ms", "0"));
        for (int partition = 0; partition < 3; partition++) {
            produce(
                    "jobs",
                    partition,
                    "records {timestamp_ms: 1 key: 'k' null_value: true " + header("own", "h")
                            + header("__dlq.errors.topic", "forged") + "}");
        }
        reject("jobs", take(1, "jobs", 3), 3);
        List<Record> letters = read("jobs-dead");
        assertEquals(
                IntStream.range(0, 3)
                        .mapToObj(partition -> "own=h topic=jobs partition=" + partition
                                + " offset=0 group=jobs delivery.count=1 message=bad")
                        .toList(),
                letters.stream()
                        .map(letter -> headers(letter).replace("__dlq.errors.", ""))
                        .sorted()
                        .toList());

        RedriveQueueResponse first = redrive(1, ADMIN, "jobs", "max_records: 1").response();
        assertEquals(1, first.getRedriven());
        reject("jobs", take(1, "jobs", 1), 4);
        assertEquals(2, redriveAll(2, "jobs", first.getNextPageToken()).getRedriven());
        assertEquals(1, redriveAll(3, "jobs", "").getRedriven());
        assertEquals(0, redriveAll(1, "jobs", "").getRedriven());
        assertEquals(
                Set.of("INVALID_REQUEST"),
                redrive(1, ADMIN, "jobs", "page_token: 'x'").errors());

        List<Delivery> again = take(2, "jobs", 3);
        assertEquals(3, again.stream().map(Delivery::getPartition).distinct().count());
        for (Delivery delivery : again) {
            assertEquals("k", delivery.getRecord().getKey().toStringUtf8());
            assertTrue(delivery.getRecord().getNullValue());
            assertEquals("own=h", headers(delivery.getRecord()));
        }
    }

    @Test
    void refusedDeadLetterWaitsWithoutBlockingOthers() {
        createQueue("sizes", 1, Map.of());
        addDeadLetterTopic("sizes", Map.of("max.message.bytes", "2000"));
        set("TOPIC", "sizes-dead", "cleanup.policy", "compact");
        // Too large; too large only with the added headers; too large only without compression.
        produce("sizes", 0, record(noise(5_000)) + record(noise(1_920)) + record("x".repeat(50_000)));
        reject("sizes", take(1, "sizes", 3), 0);
        awaitProblem("sizes", "cleanup.policy=delete", 0);
        set("TOPIC", "sizes-dead", "cleanup.policy", "delete");
        awaitProblem("sizes", "max.message.bytes", 2);
        set("TOPIC", "sizes-dead", "max.message.bytes", "10000");
        awaitProblem("sizes", "", 3);
        assertEquals(
                List.of(1_920, 5_000, 50_000),
                read("sizes-dead").stream()
                        .map(letter -> letter.getValue().size())
                        .sorted()
                        .toList());
    }

    @Test
    void redriveSkipsForgedLettersAndKeepsThoseThatItMayNotWrite() {
        createQueue("forged", 1, Map.of());
        createQueue("victim", 1, Map.of());
        addDeadLetterTopic("forged", Map.of());
        addReader("forged", "forged-dead");
        produce("forged-dead", 0, letter("forged", "forged", "0"));
        BROKERS.forEach(broker -> assertEquals(
                Set.of("TOPIC_AUTHORIZATION_FAILED"),
                redrive(broker, "forged", "forged", "").errors()));

        produce(
                "forged-dead",
                0,
                RECORD
                        + letter("forged", "no name", "0")
                        + letter("victim", "forged", "0")
                        + letter("forged", "forged-dead", "0")
                        + letter("forged", "__groups", "0")
                        + letter("forged", "forged", "-1"));
        RedriveQueueResponse total = redriveAll(1, "forged", "");
        assertEquals(List.of(1, 6), List.of(total.getRedriven(), total.getSkipped()));

        produce("forged-dead", 0, letter("forged", "forged", "0") + letter("forged", "victim", "0"));
        assertEquals(1, redrive(1, ADMIN, "forged", "").response().getRedriven());
        assertEquals(Set.of("INVALID_REQUEST"), redrive(1, ADMIN, "forged", "").errors());
        assertEquals(List.of(), read("victim"));
        call(QueueServiceGrpc.getCreateQueueMethod(), "group: 'forged' topic: 'victim'");
        assertEquals(1, redriveAll(1, "forged", "").getRedriven());
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void receiptsSurviveAFailoverAndALostMajorityIsAnError() {
        createQueue("failover", 1, Map.of());
        produce("failover", 0, RECORD.repeat(2));
        int leader = cluster.leader("failover");
        int survivor = leader % 3 + 1;
        List<Delivery> held = take(survivor, "failover", 1);
        cluster.brokers().kill(leader);
        assertEquals(1, take(survivor, "failover", 1).getFirst().getRecord().getOffset());
        eventually(() -> assertEquals(Set.of(), acknowledge(survivor, ADMIN, "failover", "ACCEPT", held)));
        cluster.brokers().kill(survivor % 3 + 1);
        eventually(() -> assertNotEquals(
                Set.of(), receive(survivor, ADMIN, "failover", "wait_ms: 50").errors()));
    }

    private void createQueue(String name, int partitions, Map<String, String> options) {
        cluster.admin().createTopic(new NewTopic(name, partitions, 0, options));
        eventually(() -> call(QueueServiceGrpc.getCreateQueueMethod(), queue(name)));
        cluster.awaitPropagation();
    }

    private void addDeadLetterTopic(String group, Map<String, String> options) {
        cluster.admin().createTopic(new NewTopic(group + "-dead", 1, 0, options));
        set("GROUP", group, "errors.deadletterqueue.topic.name", group + "-dead");
    }

    private void set(String type, String name, String option, String value) {
        call(
                ConfigServiceGrpc.getAlterConfigsMethod(),
                "type: CONFIG_RESOURCE_TYPE_%s name: '%s' changes {name: '%s' value: '%s'}"
                        .formatted(type, name, option, value));
        cluster.awaitPropagation();
    }

    private List<AclBinding> addReader(String group, String topic) {
        List<AclBinding> acls = List.of(
                AclBinding.allow("User:" + group, AclBinding.Operation.READ, AclBinding.ResourceType.GROUP, group),
                AclBinding.allow("User:" + group, AclBinding.Operation.READ, AclBinding.ResourceType.TOPIC, topic));
        cluster.addUser(group, acls);
        return acls;
    }

    private void produce(String topic, int partition, String records) {
        call(
                ProduceServiceGrpc.getProduceMethod(),
                "writes {target {topic: '%s' partition: %d} records {%s}}".formatted(topic, partition, records));
    }

    private List<Record> read(String topic) {
        return call(FetchServiceGrpc.getFetchMethod(), "partitions {target {topic: '" + topic + "'}}")
                .getPartitions(0)
                .getData()
                .getRecords()
                .getRecordsList();
    }

    private RecordedCall<?, ReceiveResponse> receive(int broker, String user, String name, String fields) {
        return cluster.call(broker, user, QueueServiceGrpc.getReceiveMethod(), queue(name) + fields);
    }

    private List<Delivery> take(int broker, String name, int count) {
        List<Delivery> received = new ArrayList<>();
        while (received.size() < count) {
            assertTrue(received.addAll(receive(broker, ADMIN, name, WAIT + "max_records: " + (count - received.size()))
                    .response()
                    .getDeliveriesList()));
        }
        return received;
    }

    private Set<String> acknowledge(int broker, String user, String group, String type, List<Delivery> deliveries) {
        String acknowledgements = deliveries.stream()
                .map(delivery -> "acknowledgements {receipt: '%s' type: ACKNOWLEDGE_TYPE_%s}"
                        .formatted(delivery.getReceipt(), type))
                .collect(Collectors.joining());
        return cluster.call(
                        broker,
                        user,
                        QueueServiceGrpc.getAcknowledgeMethod(),
                        "group: '" + group + "' " + acknowledgements)
                .errors();
    }

    private void reject(String name, List<Delivery> deliveries, int deadLettered) {
        assertEquals(Set.of(), acknowledge(1, ADMIN, name, "REJECT reason: 'bad'", deliveries));
        awaitProblem(name, "", deadLettered);
    }

    private void awaitProblem(String name, String text, int deadLettered) {
        eventually(() -> {
            Queue queue = describe(name);
            assertEquals(deadLettered, queue.getCounts().getDeadLettered(), queue::toString);
            assertTrue(queue.getPartitions(0).getProblem().contains(text), queue::toString);
        });
    }

    private RecordedCall<?, RedriveQueueResponse> redrive(int broker, String user, String group, String fields) {
        return cluster.call(broker, user, QueueServiceGrpc.getRedriveQueueMethod(), "group: '" + group + "' " + fields);
    }

    private RedriveQueueResponse redriveAll(int broker, String group, String token) {
        RedriveQueueResponse page =
                redrive(broker, ADMIN, group, "page_token: '" + token + "'").response();
        if (page.getNextPageToken().isEmpty()) {
            return page;
        }
        RedriveQueueResponse rest = redriveAll(broker, group, page.getNextPageToken());
        return rest.toBuilder()
                .setRedriven(page.getRedriven() + rest.getRedriven())
                .setSkipped(page.getSkipped() + rest.getSkipped())
                .build();
    }

    private Queue describe(String name) {
        return call(QueueServiceGrpc.getDescribeQueueMethod(), queue(name)).getQueues(0);
    }

    private <R> R call(MethodDescriptor<?, R> method, String request) {
        var call = cluster.call(1, ADMIN, method, request);
        assertEquals(Set.of(), call.errors(), call::text);
        return call.response();
    }

    private static String queue(String name) {
        return "group: '" + name + "' topic: '" + name + "' ";
    }

    private static String record(String value) {
        return "records {key: 'k' value: '" + value + "'} ";
    }

    private static String noise(int sizeBytes) {
        byte[] bytes = new byte[sizeBytes];
        new Random(sizeBytes).nextBytes(bytes);
        return TextFormat.escapeBytes(bytes);
    }

    private static String letter(String group, String topic, String partition) {
        return "records {" + header("__dlq.errors.group", group) + header("__dlq.errors.topic", topic)
                + header("__dlq.errors.partition", partition) + "} ";
    }

    private static String header(String key, String value) {
        return "headers {key: '" + key + "' value: '" + value + "'} ";
    }

    private static String headers(Record record) {
        return record.getHeadersList().stream()
                .map(header -> header.getKey() + "=" + header.getValue().toStringUtf8())
                .collect(Collectors.joining(" "));
    }
}
