package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.failureOf;
import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.CommittedWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.WritePart;
import dev.balsa.proto.v1.WriteTransactionResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Partitioning by key on three brokers, so that parts and transactions are forwarded. */
class KeyedWritesTest {
    /** Of three partitions, they belong to 1, 0, 2 and 0. */
    private static final String[] KEYS = {"a", "abc", "a-little-bit-long-string", "21"};

    private static final List<List<Integer>> INDEXES = List.of(List.of(1, 3), List.of(0), List.of(2));

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("auto.create.topics.enable", "true")
            .option("num.partitions", "3")
            .option("transaction.state.log.num.partitions", "1")
            .startAll();

    @Test
    void produceCreatesTheTopicAndReportsEveryOffset() {
        PartitionWriteResult result = produce(1, keyed("topic: 'plain'", KEYS));
        assertFalse(result.getTarget().hasPartition());
        assertEquals(
                INDEXES,
                result.getPartsList().stream()
                        .map(WritePart::getRecordIndexesList)
                        .toList());
        for (WritePart part : result.getPartsList()) {
            assertEquals(0, part.getAppended().getBaseOffset());
            assertEquals(
                    keys(part.getRecordIndexesList()), via(2).readCommitted(partition("plain", part.getPartition())));
        }
    }

    @Test
    void explicitPartitionZeroSurvivesForwarding() {
        for (int via = 1; via <= 3; via++) {
            produce(via, keyed("topic: 'explicit' partition: 0", "a"));
        }
        assertEquals(List.of("a", "a", "a"), via(1).readCommitted(partition("explicit", 0)));
        assertEquals(List.of(), via(1).readCommitted(partition("explicit", 1)));
    }

    @Test
    void idempotentWriteReachesThePartitionOfItsKeyOnceThroughEveryBroker() {
        long producerId = TextCalls.of(cluster)
                .untilAccepted(ProduceServiceGrpc.getInitProducerMethod(), "")
                .getProducerId();
        String write =
                "writes {target {topic: 'once'} producer {producer_id: %d} records {records {key: '%s' value: 'v'}}}"
                        .formatted(producerId, KEYS[2]);
        for (int via = 1; via <= 3; via++) {
            PartitionWriteResult result = produce(via, write);
            assertEquals(partition("once", 2), result.getTarget());
            assertEquals(via > 1, result.getAppended().getDuplicate());
        }
        assertEquals(List.of("v"), via(1).readCommitted(partition("once", 2)));
    }

    @Test
    void transactionRetryReturnsTheOriginalPartitionsAfterTheTopicHasGrown() {
        String request = "transactional_id: 'keys' sequence: 1 " + keyed("topic: 'atomic'", KEYS);
        List<CommittedWrite> writes = via(1).write(request).getWritesList();
        assertEquals(
                INDEXES,
                writes.stream().map(CommittedWrite::getRecordIndexesList).toList());

        TextCalls.of(cluster).send(TopicServiceGrpc.getAddPartitionsMethod(), "name: 'atomic' partitions: 5");

        for (int via = 1; via <= 3; via++) {
            WriteTransactionResponse retry = via(via).write(request);
            assertTrue(retry.getDuplicate());
            assertEquals(writes, retry.getWritesList());
        }
        for (CommittedWrite write : writes) {
            assertEquals(keys(write.getRecordIndexesList()), via(1).readCommitted(write.getTarget()));
        }
    }

    @Test
    void committedTransactionIsReportedEvenIfItsWritesNowShareAPartition() {
        // The key moves from partition 2 of 3 to partition 0 of 4.
        String moving = keyed("topic: 'shared'", KEYS[2]);
        String request = "transactional_id: 'shared' sequence: 1 " + moving + "writes {"
                + TextTransactions.record(partition("shared", 0), "explicit") + "}";
        List<CommittedWrite> writes = via(1).write(request).getWritesList();
        TextCalls.of(cluster).send(TopicServiceGrpc.getAddPartitionsMethod(), "name: 'shared' partitions: 4");
        for (int via = 1; via <= 3; via++) {
            assertEquals(writes, via(via).write(request).getWritesList());
        }

        // The partition would take the second batch for a retry of the first.
        String twice = "transactional_id: 'shared' sequence: 2 " + moving + moving;
        assertEquals("INVALID_REQUEST", failureOf(() -> via(1).write(twice)));
    }

    @Test
    void writesThatCannotBeSplitReportTheirOwnError() {
        String request = "transactional_id: 'unsplit' sequence: 1 " + keyed("topic: 'no topic'", KEYS[0])
                + keyed("topic: 'no topic'", KEYS[1]);
        assertEquals("INVALID_NAME", failureOf(() -> via(1).write(request)));
    }

    private TextTransactions via(int broker) {
        return new TextTransactions(new TextCalls(cluster, broker));
    }

    private PartitionWriteResult produce(int via, String write) {
        return new TextCalls(cluster, via)
                .untilAccepted(ProduceServiceGrpc.getProduceMethod(), write)
                .getResults(0);
    }

    private static List<String> keys(List<Integer> indexes) {
        return indexes.stream().map(index -> KEYS[index]).toList();
    }

    private static String keyed(String target, String... keys) {
        StringBuilder records = new StringBuilder();
        for (String key : keys) {
            records.append("records {key: '%s' value: '%s'} ".formatted(key, key));
        }
        return "writes {target {%s} records {%s}} ".formatted(target, records);
    }
}
