package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.ReceiveResponse;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RedriveQueueResponse;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Receiving, acknowledging, dead letters and redrive on three brokers. Each test's group has the name of its topic. */
class QueueDeliveryTest {
    private static final String WAIT = " wait_ms: 20000 ";
    private static final String RECORD = "records {value: 'v'} ";
    private static final List<Integer> BROKERS = List.of(1, 2, 3);

    private final ScriptedCluster cluster = ScriptedCluster.started(3);
    private final TextCalls calls = TextCalls.of(cluster);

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
        BROKERS.forEach(broker -> assertEquals(Set.of(), acknowledge(broker, "fair", "ACCEPT", received)));
        assertEquals(18, describe("fair").getCounts().getAccepted());
    }

    @Test
    void waitingCallsAtAllBrokersShareNewRecords() {
        createQueue("waits", 3, Map.of());
        var waiting = IntStream.range(0, 9)
                .mapToObj(i -> receive(1 + i % 3, "waits", WAIT))
                .toList();
        BROKERS.forEach(broker -> assertEquals(
                0, response(receive(broker, "waits", "wait_ms: 20")).getDeliveriesCount()));
        assertTrue(waiting.stream().noneMatch(Future::isDone));

        produce("waits", 1, RECORD.repeat(9));

        // The calls are woken up, and do not just find the records at the end of their wait.
        cluster.advance(Duration.ofSeconds(1));
        assertTrue(waiting.stream().allMatch(Future::isDone));
        assertEquals(
                9,
                waiting.stream()
                        .map(call -> response(call).getDeliveries(0).getRecord().getOffset())
                        .distinct()
                        .count());
    }

    @Test
    void badReceiptsFailAloneAndChangeNothing() {
        createQueue("receipts", 1, Map.of());
        produce("receipts", 0, RECORD.repeat(2));
        List<Delivery> held = take(1, "receipts", 2);
        assertEquals(Set.of("INVALID_RECEIPT"), acknowledge(2, "other", "ACCEPT", held));
        assertEquals(Set.of("INVALID_REQUEST"), acknowledge(2, "receipts", "UNSPECIFIED", held));
        assertEquals(
                Set.of("INVALID_RECEIPT"),
                acknowledge(
                        3, "receipts", "RELEASE delay_ms: 0", List.of(Delivery.getDefaultInstance(), held.getFirst())));
        assertEquals(2, take(2, "receipts", 1).getFirst().getDeliveryCount());
        assertEquals(Set.of("STALE_RECEIPT"), acknowledge(1, "receipts", "ACCEPT", held));
        assertEquals(1, describe("receipts").getCounts().getAccepted());
        assertEquals(
                Set.of("NOT_LEADER"),
                calls.errors(
                        receive(cluster.via(1).leader("receipts", 0) % 3 + 1, "receipts", WAIT + "no_forward: true")));

        var waiting = receive(1, "receipts", WAIT);
        cluster.advance(Duration.ofMillis(100));
        assertFalse(waiting.isDone());
        call(TopicServiceGrpc.getDeleteTopicMethod(), "name: 'receipts'");
        assertEquals(Set.of("UNKNOWN_TOPIC"), calls.errors(waiting));
        createQueue("receipts", 1, Map.of());
        assertEquals(Set.of("INVALID_RECEIPT"), acknowledge(1, "receipts", "ACCEPT", held));
    }

    @Test
    void responseTellsHowLongTheCallWaitedBeforeItsLocks() {
        createQueue("waited", 1, Map.of());
        for (int broker : BROKERS) {
            var waiting = receive(broker, "waited", "wait_ms: 5000");
            Duration sent = cluster.elapsed();
            cluster.advance(Duration.ofSeconds(2));
            produce("waited", 0, record("x"));
            int waitedMs = response(waiting).getWaitedMs();
            assertTrue(
                    waitedMs > 1_800 && waitedMs < cluster.elapsed().minus(sent).toMillis() * 1.05, waitedMs + " ms");
        }
    }

    @Test
    void callerOverItsQuotaLocksNothing() {
        createQueue("metered", 1, Map.of());
        call(
                SecurityServiceGrpc.getSetQuotaMethod(),
                "quota {principal: 'User:ANONYMOUS' fetch_bytes_per_second: 1024}");
        produce("metered", 0, record("x".repeat(100_000)).repeat(2));
        assertEquals(1, response(receive(1, "metered", WAIT + "max_records: 2")).getDeliveriesCount());
        assertEquals(Set.of("THROTTLED"), calls.errors(receive(1, "metered", "wait_ms: 10")));
        assertEquals(1, describe("metered").getCounts().getLocked());
    }

    @Test
    void limitsApplyToDecompressedRecordsAndTheirHeaders() {
        createQueue("compressed", 1, Map.of("compression.type", "zstd"));
        produce("compressed", 0, record("x".repeat(20_000)).repeat(6));
        for (int broker : BROKERS) {
            assertEquals(
                    2,
                    response(receive(broker, "compressed", WAIT + "max_records: 9 max_bytes: 50000"))
                            .getDeliveriesCount());
        }
        for (int i = 0; i < 3; i++) {
            produce("compressed", 0, "records {" + "headers {} ".repeat(50_000) + "}");
        }
        int count = response(receive(1, "compressed", WAIT + "max_records: 9")).getDeliveriesCount();
        assertTrue(count < 3);
        assertEquals(1, take(1, "compressed", 3 - count).getLast().getDeliveryCount());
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
        List<Record> deadLetters = read("jobs-dead");
        assertEquals(
                IntStream.range(0, 3)
                        .mapToObj(partition -> "own=h topic=jobs partition=" + partition
                                + " offset=0 group=jobs delivery.count=1 message=bad origin.broker=jobs "
                                + cluster.via(1).topic("jobs").getTopic().getTopicId())
                        .toList(),
                deadLetters.stream()
                        .map(dead -> headers(dead).replace("__dlq.errors.", ""))
                        .sorted()
                        .toList());

        RedriveQueueResponse first = response(redrive(1, "jobs", "max_records: 1"));
        assertEquals(1, first.getRedriven());
        reject("jobs", take(1, "jobs", 1), 4);
        assertEquals(2, redriveAll(2, "jobs", first.getNextPageToken()).getRedriven());
        assertEquals(1, redriveAll(3, "jobs", "").getRedriven());
        assertEquals(0, redriveAll(1, "jobs", "").getRedriven());
        assertEquals(Set.of("INVALID_REQUEST"), calls.errors(redrive(1, "jobs", "page_token: 'x'")));

        List<Delivery> again = take(2, "jobs", 3);
        assertEquals(3, again.stream().map(Delivery::getPartition).distinct().count());
        for (Delivery delivery : again) {
            assertEquals("k", delivery.getRecord().getKey().toStringUtf8());
            assertTrue(delivery.getRecord().getNullValue());
            assertEquals("own=h", headers(delivery.getRecord()));
        }
    }

    @Test
    void rejectedDeadLetterWaitsWithoutBlockingOthers() {
        createQueue("sizes", 1, Map.of());
        addDeadLetterTopic("sizes", Map.of("max.message.bytes", "2000"));
        call(TopicServiceGrpc.getDeleteTopicMethod(), "name: 'sizes-dead'");
        // Too large; too large only with the added headers; too large only without compression.
        produce("sizes", 0, record(noise(5_000)) + record(noise(1_920)) + record("x".repeat(50_000)));
        reject("sizes", take(1, "sizes", 3), 0);
        awaitProblem("sizes", "dead-letter topic", 0);
        cluster.via(1).createTopic("sizes-dead", 1, 3, Map.of("max.message.bytes", "2000"));
        awaitProblem("sizes", "max.message.bytes", 2);
        calls.setOption("TOPIC", "sizes-dead", "max.message.bytes", "10000");
        awaitProblem("sizes", "", 3);
        cluster.assertReached(RareBranch.DEAD_LETTER_RETRIED);
        assertEquals(
                List.of(1_920, 5_000, 50_000),
                read("sizes-dead").stream()
                        .map(dead -> dead.getValue().size())
                        .sorted()
                        .toList());
    }

    @Test
    void deadLetterWaitsForItsTransactionAndRevivesNoAbortedRecord() {
        createQueue("txn", 1, Map.of());
        addDeadLetterTopic("txn", Map.of());
        var transactions = new TextTransactions(calls);
        TopicPartition target = TopicPartition.newBuilder().setTopic("txn").build();
        TransactionalProducer aborted = transactions.init("aborted", "");
        TransactionalProducer committed = transactions.init("committed", "");
        transactions.produce(aborted, "aborted", target);
        transactions.produce(committed, "committed", target);
        produce("txn", 0, record("plain"));

        reject("txn", take(1, "txn", 3), 1);
        awaitProblem("txn", "transaction", 1);
        assertEquals(List.of("plain"), values("txn-dead"));

        int leader = cluster.via(1).leader("txn", 0);
        cluster.eventually(() -> cluster.via(leader).transferLeadership("txn", 0, leader % 3 + 1));
        transactions.commit(committed);
        calls.call(TransactionServiceGrpc.getAbortTransactionMethod(), "transactional_id: 'aborted'");
        cluster.eventually(() -> assertEquals(0, describe("txn").getCounts().getBacklog()));
        assertEquals(List.of("plain", "committed"), values("txn-dead"));
        assertEquals(1, describe("txn").getCounts().getDropped());
        assertEquals("", describe("txn").getPartitions(0).getProblem());
    }

    @Test
    void redriveTakesOnlyCommittedRecordsOfTheDeadLetterTopic() {
        createQueue("undone", 1, Map.of());
        addDeadLetterTopic("undone", Map.of());
        TransactionalProducer producer = new TextTransactions(calls).init("writer", "");
        calls.untilAccepted(
                ProduceServiceGrpc.getProduceMethod(),
                "transactional_id: 'writer' writes {target {topic: 'undone-dead'} records {%s} producer {producer_id: %d producer_epoch: %d}}"
                        .formatted(
                                deadLetter("undone", "undone", "0"),
                                producer.getProducerId(),
                                producer.getProducerEpoch()));
        assertEquals(0, redriveAll(1, "undone", "").getRedriven());

        calls.call(TransactionServiceGrpc.getAbortTransactionMethod(), "transactional_id: 'writer'");
        produce("undone", 0, RECORD);
        reject("undone", take(1, "undone", 1), 1);
        cluster.advance(Duration.ofSeconds(1));
        RedriveQueueResponse total = redriveAll(1, "undone", "");
        assertEquals(List.of(1, 0), List.of(total.getRedriven(), total.getSkipped()));
        assertEquals(2, read("undone").size());
    }

    @Test
    void redriveOverwritesACompactedTopicOnlyOnRequestAndByItsRules() {
        createQueue("table", 1, Map.of());
        addDeadLetterTopic("table", Map.of());
        produce("table", 0, record("old") + RECORD);
        List<Delivery> held = take(1, "table", 2);
        reject("table", held.subList(0, 1), 1);
        produce("table", 0, record("new"));
        calls.setOption("BROKER", "", "log.cleanup.policy", "compact");

        assertEquals(Set.of("POLICY_VIOLATION"), calls.errors(redrive(1, "table", "")));
        assertEquals(List.of("old", "v", "new"), values("table"));
        assertEquals(1, response(redrive(2, "table", "overwrite: true")).getRedriven());

        // The dead-letter topic is exempt from the default, so it takes a record without a key.
        reject("table", held.subList(1, 2), 2);
        assertEquals(Set.of("INVALID_RECORD"), calls.errors(redrive(1, "table", "overwrite: true")));
    }

    @Test
    void deadLettersCountTowardTheProduceQuotaOfTheirOwner() {
        createQueue("quota", 1, Map.of());
        addDeadLetterTopic("quota", Map.of());
        produce("quota", 0, record("x".repeat(20_000)).repeat(2));
        call(
                SecurityServiceGrpc.getSetQuotaMethod(),
                "quota {principal: 'User:ANONYMOUS' produce_bytes_per_second: 1024}");
        reject("quota", take(1, "quota", 1), 1);
        assertEquals(Set.of(), acknowledge(1, "quota", "REJECT", take(1, "quota", 1)));
        awaitProblem("quota", "produce quota", 1);
        awaitProblem("quota", "", 2);
    }

    @Test
    void redriveStopsAtATopicOnWhichTheGroupHasNoQueue() {
        createQueue("left", 1, Map.of());
        addDeadLetterTopic("left", Map.of());
        produce("left-dead", 0, RECORD + deadLetter("other", "left", "0"));
        RedriveQueueResponse total = redriveAll(1, "left", "");
        assertEquals(List.of(0, 2), List.of(total.getRedriven(), total.getSkipped()));
        produce("left", 0, RECORD);
        reject("left", take(1, "left", 1), 1);

        call(QueueServiceGrpc.getDeleteQueueMethod(), queue("left"));
        assertEquals(Set.of("INVALID_REQUEST"), calls.errors(redrive(1, "left", "")));
        call(QueueServiceGrpc.getCreateQueueMethod(), queue("left"));
        assertEquals(1, redriveAll(1, "left", "").getRedriven());
    }

    @Test
    void redriveLeavesNoLocksWhenTheLeaderMovesAtAnyMoment() {
        createQueueOnSlowNetwork("moving");
        produce("moving", 0, RECORD);
        for (int round = 0; round < 60; round++) {
            reject("moving", take(1, "moving", 1), round + 1);
            var page = redrive(1 + round % 3, "moving", "");
            cluster.advance(Duration.ofMillis(2L * round));
            int leader = cluster.via(1).leader("moving-dead", 0);
            cluster.eventually(() -> cluster.via(leader).transferLeadership("moving-dead", 0, leader % 3 + 1));
            cluster.await("the call ends", page::isDone);
            cluster.advance(Duration.ofSeconds(1));

            var rest = redrive(1, "moving", "");
            assertEquals(Set.of(), calls.errors(rest), rest::toString);
            assertEquals(round + 2, cluster.via(1).endOffset("moving", 0));
        }
    }

    @Test
    void recordsOfACancelledReceiveAreGivenBackWhenTheLeaderMoves() {
        createQueueOnSlowNetwork("left");
        for (int round = 0; round < 20; round++) {
            produce("left", 0, RECORD);
            int leader = cluster.via(1).leader("left", 0);
            var call = receive(leader % 3 + 1, "left", "");
            cluster.advance(Duration.ofMillis(round));
            assertTrue(call.cancel(true));
            cluster.eventually(() -> cluster.via(leader).transferLeadership("left", 0, leader % 3 + 1));
            cluster.advance(Duration.ofSeconds(1));

            assertEquals(0, describe("left").getCounts().getLocked());
        }
    }

    @Test
    void receiptsSurviveAFailoverAndALostMajorityIsAnError() {
        createQueue("failover", 1, Map.of());
        produce("failover", 0, RECORD.repeat(2));
        int leader = cluster.via(1).leader("failover", 0);
        int survivor = leader % 3 + 1;
        List<Delivery> held = take(survivor, "failover", 1);

        cluster.kill(leader);
        assertEquals(1, take(survivor, "failover", 1).getFirst().getRecord().getOffset());
        assertEquals(Set.of(), acknowledge(survivor, "failover", "ACCEPT", held));

        cluster.kill(survivor % 3 + 1);
        cluster.eventually(() -> assertNotEquals(Set.of(), calls.errors(receive(survivor, "failover", "wait_ms: 50"))));
    }

    private void createQueue(String name, int partitions, Map<String, String> options) {
        cluster.via(1).createTopic(name, partitions, 3, options);
        call(QueueServiceGrpc.getCreateQueueMethod(), queue(name));
    }

    private void createQueueOnSlowNetwork(String name) {
        createQueue(name, 1, Map.of());
        addDeadLetterTopic(name, Map.of());
        redriveAll(1, name, "");
        BROKERS.forEach(from -> BROKERS.stream()
                .filter(to -> !to.equals(from))
                .forEach(to -> cluster.delay(from, to, Duration.ofMillis(5))));
    }

    private void addDeadLetterTopic(String group, Map<String, String> options) {
        cluster.via(1).createTopic(group + "-dead", 1, 3, options);
        calls.setOption("GROUP", group, "errors.deadletterqueue.topic.name", group + "-dead");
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

    private List<String> values(String topic) {
        return read(topic).stream()
                .map(record -> record.getValue().toStringUtf8())
                .toList();
    }

    private Future<ReceiveResponse> receive(int broker, String name, String fields) {
        return new TextCalls(cluster, broker).start(QueueServiceGrpc.getReceiveMethod(), queue(name) + fields);
    }

    private <R> R response(Future<R> call) {
        cluster.await("the call ends", call::isDone);
        return call.resultNow();
    }

    private List<Delivery> take(int broker, String name, int count) {
        List<Delivery> received = new ArrayList<>();
        while (received.size() < count) {
            assertTrue(received.addAll(
                    response(receive(broker, name, WAIT + "max_records: " + (count - received.size())))
                            .getDeliveriesList()));
        }
        return received;
    }

    private Set<String> acknowledge(int broker, String group, String type, List<Delivery> deliveries) {
        String acknowledgements = deliveries.stream()
                .map(delivery -> "acknowledgements {receipt: '%s' type: ACKNOWLEDGE_TYPE_%s}"
                        .formatted(delivery.getReceipt(), type))
                .collect(Collectors.joining());
        return new TextCalls(cluster, broker)
                .errors(QueueServiceGrpc.getAcknowledgeMethod(), "group: '" + group + "' " + acknowledgements);
    }

    private void reject(String name, List<Delivery> deliveries, int deadLettered) {
        assertEquals(Set.of(), acknowledge(1, name, "REJECT reason: 'bad'", deliveries));
        awaitProblem(name, "", deadLettered);
    }

    private void awaitProblem(String name, String text, int deadLettered) {
        cluster.eventually(() -> {
            Queue queue = describe(name);
            assertEquals(deadLettered, queue.getCounts().getDeadLettered(), queue::toString);
            assertTrue(queue.getPartitions(0).getProblem().contains(text), queue::toString);
        });
    }

    private Future<RedriveQueueResponse> redrive(int broker, String group, String fields) {
        return new TextCalls(cluster, broker)
                .start(QueueServiceGrpc.getRedriveQueueMethod(), "group: '" + group + "' " + fields);
    }

    private RedriveQueueResponse redriveAll(int broker, String group, String token) {
        RedriveQueueResponse page = response(redrive(broker, group, "page_token: '" + token + "'"));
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

    /** Sends the request once, and asserts that no part of it fails. */
    private <R> R call(MethodDescriptor<?, R> method, String request) {
        Future<R> call = calls.start(method, request);
        assertEquals(Set.of(), calls.errors(call), call::toString);
        return call.resultNow();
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

    private static String deadLetter(String group, String topic, String partition) {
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
