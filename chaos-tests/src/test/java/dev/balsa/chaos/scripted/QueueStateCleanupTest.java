package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A reader that makes its queue write much more than the topic holds. */
class QueueStateCleanupTest {
    private static final String QUEUE = "group: 'reader' topic: 'jobs' ";
    private static final String RECEIVE = QUEUE + "start: QUEUE_START_EARLIEST max_records: 500 wait_ms: 1000";
    private static final int RECORDS = 100;
    private static final long MAX_BYTES = 3 << 20;
    private static final Map<String, String> PLAIN = Map.of("remote.storage.enable", "false");

    private final ScriptedCluster cluster =
            new ScriptedCluster(2, 1).withObjectStore().option("log.cleaner.queue.state.bytes", "512KiB");
    private TieredTopic topic;
    private TextCalls calls;

    private void create(Map<String, String> options) {
        cluster.start(1);
        cluster.awaitHealthy();
        calls = TextCalls.of(cluster);
        topic = new TieredTopic(cluster, "jobs").create(options);
        calls.setOption("TOPIC", "jobs", "segment.bytes", "1000000000");
        calls.untilAccepted(
                ProduceServiceGrpc.getProduceMethod(),
                "writes {target {topic: 'jobs'} records {" + "records {key: 'same' value: 'v'} ".repeat(RECORDS)
                        + "}}");
    }

    /** Writes about 100 KB of queue state. */
    private void rejectAll() {
        List<Delivery> deliveries =
                calls.call(QueueServiceGrpc.getReceiveMethod(), RECEIVE).getDeliveriesList();
        calls.untilAccepted(
                QueueServiceGrpc.getAcknowledgeMethod(),
                deliveries.stream()
                        .map(delivery ->
                                "acknowledgements {receipt: '%s' type: ACKNOWLEDGE_TYPE_REJECT reason: '%01000d'}"
                                        .formatted(
                                                delivery.getReceipt(),
                                                delivery.getRecord().getOffset()))
                        .collect(Collectors.joining(" ", "group: 'reader' ", "")));
    }

    private void writeQueueStateUntilItIsRemoved() {
        for (int i = 0; i < 45; i++) {
            rejectAll();
            calls.untilAccepted(QueueServiceGrpc.getResetQueueMethod(), QUEUE + "earliest: true");
        }
        cluster.eventually(() -> assertTrue(sizeBytes() < MAX_BYTES));
    }

    private long sizeBytes() {
        return calls
                .call(ClusterServiceGrpc.getGetClusterMethod(), "include_topics: true")
                .getTopicDetailsList()
                .stream()
                .filter(details -> details.getName().equals("jobs"))
                .findFirst()
                .orElseThrow()
                .getSizeBytes();
    }

    private int readable(String isolation) {
        int count = 0;
        for (long offset = 0, next = -1; ; offset = next) {
            var data = calls.untilAccepted(
                            FetchServiceGrpc.getFetchMethod(),
                            "isolation_level: ISOLATION_LEVEL_%s partitions {target {topic: 'jobs'} offset: %d}"
                                    .formatted(isolation, offset))
                    .getPartitions(0)
                    .getData();
            count += data.getRecords().getRecordsCount();
            next = data.getNextOffset();
            if (next >= data.getHighWatermark()) {
                return count;
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "tiered", "compacted later"})
    void queueStateLeavesTheDiskWithoutTheRecords(String kind) {
        create(
                switch (kind) {
                    case "plain" -> PLAIN;
                    case "tiered" -> Map.of();
                    default ->
                        Map.of(
                                "remote.storage.enable", "false",
                                "cleanup.policy", "compact",
                                "min.compaction.lag.ms", "3600000");
                });
        writeQueueStateUntilItIsRemoved();
        assertEquals(RECORDS, readable("READ_UNCOMMITTED"));
        assertTrue(cluster.via(1).health().getHealthy());
    }

    @Test
    void copiedRecordsKeepTheirIsolationOnANewReplicaAndCanBeCompacted() {
        create(PLAIN);
        TextTransactions transactions = new TextTransactions(calls);
        var transaction = transactions.init("shop", "one");
        transactions.produce(
                transaction,
                "aborted",
                TopicPartition.newBuilder().setTopic("jobs").build());
        calls.call(
                TransactionServiceGrpc.getEndTransactionMethod(),
                "transaction {%s} outcome: TRANSACTION_OUTCOME_ABORT".formatted(TextTransactions.text(transaction)));
        writeQueueStateUntilItIsRemoved();
        cluster.start(2);
        cluster.awaitHealthy();
        cluster.via(1).reassign("jobs", 0, List.of(2));

        assertEquals(RECORDS + 1, readable("READ_UNCOMMITTED"));
        assertEquals(RECORDS, readable("READ_COMMITTED"));
        topic.alter(Map.of("cleanup.policy", "compact"));
        cluster.eventually(() -> assertEquals(1, readable("READ_COMMITTED")));
        assertEquals(2, readable("READ_UNCOMMITTED"), "the aborted record has the last offset");
    }

    @Test
    void queueStateCountsAgainstTheProduceQuota() {
        create(PLAIN);
        calls.call(
                SecurityServiceGrpc.getSetQuotaMethod(),
                "quota {principal: 'User:ANONYMOUS' produce_bytes_per_second: 1024}");
        rejectAll();
        assertEquals(
                Set.of("THROTTLED"), calls.errors(QueueServiceGrpc.getResetQueueMethod(), QUEUE + "earliest: true"));
        assertEquals(Set.of("THROTTLED"), calls.errors(QueueServiceGrpc.getReceiveMethod(), RECEIVE));
    }
}
