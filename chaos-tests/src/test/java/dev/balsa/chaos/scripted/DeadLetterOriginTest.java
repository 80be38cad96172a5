package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.workload.ModelCluster;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.DeadLetterOrigin;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.mirror.Mirror;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RedriveQueueResponse;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A redrive writes only what a broker has moved. Topic "dead" starts with one dead letter of "jobs", and a forgery. */
class DeadLetterOriginTest {
    private final ScriptedCluster cluster =
            new ScriptedCluster(3, 3).withObjectStore().startAll();
    private final Site site = new Site(cluster);
    private Record genuine;
    private Record forged;

    private record Counts(int redriven, int unverified, int fromDeletedTopics, int skipped) {}

    @BeforeEach
    void rejectAndForge() {
        cluster.via(1).createTopic("jobs", 1, 3);
        cluster.via(1).createTopic("dead", 1, 3);
        site.createQueue("workers", "jobs", "dead");
        cluster.via(1).produce("jobs", 0, "genuine");
        genuine = site.reject("workers", "jobs", "dead");
        forged = genuine.toBuilder().setValue(ByteString.copyFromUtf8("forged")).build();
        site.write("dead", plain(forged));
    }

    @Test
    void noKindOfWriteForgesOrRepeatsADeadLetter() {
        site.write("dead", plain(genuine));
        site.write("dead", encoded(forged));
        site.write("dead", encoded(genuine) + " expected_end_offset: 4");
        TransactionalProducer producer = new TextTransactions(site.calls()).init("forger", "");
        site.calls()
                .untilAccepted(
                        ProduceServiceGrpc.getProduceMethod(),
                        "transactional_id: 'forger' writes {target {topic: 'dead'} %s producer {producer_id: %d producer_epoch: %d}}"
                                .formatted(plain(forged), producer.getProducerId(), producer.getProducerEpoch()));
        new TextTransactions(site.calls()).commit(producer);
        site.calls()
                .untilAccepted(
                        TransactionServiceGrpc.getWriteTransactionMethod(),
                        "transactional_id: 'once' sequence: 1 writes {target {topic: 'dead'} " + plain(forged) + "}");

        assertEquals(new Counts(1, 6, 0, 6), site.redrive("workers"));
        assertEquals(List.of("genuine", "genuine"), cluster.via(1).values("jobs", 0));
    }

    @Test
    void theDeadLetterOfADeadLetterReturnsToTheDeadLetterTopic() {
        cluster.via(1).createTopic("dead-again", 1, 3);
        site.createQueue("auditors", "dead", "dead-again");
        site.reject("auditors", "dead", "dead-again");
        assertEquals(new Counts(1, 0, 0, 0), site.redrive("auditors"));

        assertEquals(List.of("genuine", "forged", "genuine"), cluster.via(1).values("dead", 0));
        assertEquals(new Counts(1, 1, 0, 2), site.redrive("workers"));
    }

    @Test
    void aBrokerReplacesTheHeadersOfTheRecordThatItMoves() {
        cluster.via(1).createTopic("own", 1, 3);
        site.createQueue("workers", "own", "dead");
        site.write("own", plain(forged));
        site.reject("workers", "own", "dead");

        assertEquals(new Counts(2, 1, 0, 1), site.redrive("workers"));
        assertEquals(List.of("genuine", "genuine"), cluster.via(1).values("jobs", 0));
        assertEquals(List.of("forged", "forged"), cluster.via(1).values("own", 0));
    }

    @Test
    void aNewTopicDoesNotGetTheDeadLettersOfItsPredecessor() {
        site.delete("jobs");
        cluster.via(1).createTopic("jobs", 1, 3);
        site.createQueue("workers", "jobs", "dead");

        assertEquals(new Counts(0, 1, 1, 2), site.redrive("workers"));
        assertEquals(List.of(), cluster.via(1).values("jobs", 0));
    }

    @Test
    void deadLettersSurviveRestoresIntoOtherClustersAndUnderOtherNames() {
        Backup first = new BackupCalls(cluster).backUp();
        ScriptedCluster other = cluster.otherCluster(1).startAll();
        var backups = new BackupCalls(other);
        backups.complete(backups.restore(first, ""));
        var restored = new Site(other);
        assertEquals(new Counts(1, 1, 0, 1), restored.redrive("workers"));
        restored.reject("workers", "jobs", "dead");

        Backup second = backups.backUp();
        restored.delete("jobs");
        backups.complete(backups.restore(second, "topic: 'jobs'"));
        backups.complete(backups.restore(second, "topic: 'dead' new_name: 'saved'"));
        other.stop(1);
        other.start(1);
        other.awaitHealthy();
        restored.createQueue("workers", "jobs", "saved");

        assertEquals(new Counts(2, 1, 0, 1), restored.redrive("workers"));
    }

    @Test
    void deadLettersSurviveThePromotionOfAMirrorOfBalsa() {
        UUID originId = cluster.broker(1).image().topic("jobs").originId();
        var copy = new Site(cluster.otherCluster(1).startAll());
        // An existing topic keeps its id when it becomes a mirror.
        copy.cluster().via(1).createTopic("jobs", 1, 1);
        copy.mirrorAndPromote("jobs", originId, List.of());
        copy.mirrorAndPromote("dead", new UUID(1, 1), site.read("dead"));
        copy.createQueue("workers", "jobs", "dead");

        assertEquals(new Counts(1, 1, 0, 1), copy.redrive("workers"));
        assertEquals(List.of("genuine"), copy.cluster().via(1).values("jobs", 0));
    }

    @Test
    void aMirrorOfKafkaTrustsNoRecord() {
        site.delete("dead");
        var kafka = new ModelCluster(() -> cluster.elapsed().toMillis());
        kafka.createTopic("dead", 1, Map.of(DeadLetterOrigin.ID_OPTION, new UUID(1, 1).toString()));
        kafka.log(new TopicPartition("dead", 0)).append(forged.toBuilder());
        try (var steps = new MirrorSteps(cluster, kafka).with("--topics dead")) {
            steps.run();
            cluster.eventually(() -> assertEquals("", steps.problems(Mirror::verify)));
            steps.forcePromotion();
        }

        assertEquals(new Counts(0, 1, 0, 1), site.redrive("workers"));
    }

    private static String plain(Record record) {
        return "records {records {" + TextFormat.printer().printToString(record) + "}}";
    }

    private static String encoded(Record... records) {
        var batch = new RecordBatchBuilder(0);
        for (Record record : records) {
            batch.append(
                    record.getTimestampMs(),
                    null,
                    record.getValue().asReadOnlyByteBuffer(),
                    record.getHeadersList().stream()
                            .map(header -> new BatchRecord.Header(
                                    header.getKey(), header.getValue().asReadOnlyByteBuffer()))
                            .toList());
        }
        return "encoded_batch: '" + TextFormat.escapeBytes(ByteString.copyFrom(batch.build(ProducerStamp.NONE))) + "'";
    }

    private record Site(ScriptedCluster cluster) {
        TextCalls calls() {
            return TextCalls.of(cluster);
        }

        void createQueue(String group, String topic, String deadLetterTopic) {
            calls().setOption("GROUP", group, "errors.deadletterqueue.topic.name", deadLetterTopic);
            calls().call(
                            QueueServiceGrpc.getCreateQueueMethod(),
                            "group: '%s' topic: '%s' start: QUEUE_START_EARLIEST".formatted(group, topic));
        }

        void write(String topic, String fields) {
            calls().untilAccepted(
                            ProduceServiceGrpc.getProduceMethod(),
                            "writes {target {topic: '" + topic + "'} " + fields + "}");
        }

        void delete(String topic) {
            calls().call(TopicServiceGrpc.getDeleteTopicMethod(), "name: '" + topic + "'");
        }

        List<Record> read(String topic) {
            return calls().untilAccepted(
                            FetchServiceGrpc.getFetchMethod(), "partitions {target {topic: '" + topic + "'}}")
                    .getPartitions(0)
                    .getData()
                    .getRecords()
                    .getRecordsList();
        }

        /** Rejects the next record, and returns its dead letter. */
        Record reject(String group, String topic, String deadLetterTopic) {
            int before = read(deadLetterTopic).size();
            String receipt = calls().call(
                            QueueServiceGrpc.getReceiveMethod(),
                            "group: '%s' topic: '%s' wait_ms: 20000".formatted(group, topic))
                    .getDeliveries(0)
                    .getReceipt();
            calls().untilAccepted(
                            QueueServiceGrpc.getAcknowledgeMethod(),
                            "group: '%s' acknowledgements {receipt: '%s' type: ACKNOWLEDGE_TYPE_REJECT}"
                                    .formatted(group, receipt));
            cluster.eventually(() -> assertTrue(read(deadLetterTopic).size() > before));
            return read(deadLetterTopic).getLast();
        }

        void mirrorAndPromote(String topic, UUID originId, List<Record> records) {
            String id = calls().call(
                            MirrorServiceGrpc.getPutMirrorMethod(),
                            "topic: '%s' source {cluster_id: 'c' topic_id: 't'} partitions: 1 origin_id: '%s'"
                                    .formatted(topic, originId))
                    .getMirror()
                    .getTopicId();
            if (!records.isEmpty()) {
                write(
                        topic,
                        encoded(records.toArray(Record[]::new)) + " mirror: true expected_end_offset: 0 topic_id: '"
                                + id + "'");
            }
            calls().call(
                            MirrorServiceGrpc.getPromoteMirrorsMethod(),
                            "topics {topic: '%s' topic_id: '%s' end_offsets: -1}".formatted(topic, id));
        }

        Counts redrive(String group) {
            var total = new Counts(0, 0, 0, 0);
            String token = "";
            do {
                RedriveQueueResponse page = calls().call(
                                QueueServiceGrpc.getRedriveQueueMethod(),
                                "group: '" + group + "' page_token: '" + token + "'");
                total = new Counts(
                        total.redriven() + page.getRedriven(),
                        total.unverified() + page.getUnverified(),
                        total.fromDeletedTopics() + page.getFromDeletedTopics(),
                        total.skipped() + page.getSkipped());
                token = page.getNextPageToken();
            } while (!token.isEmpty());
            return total;
        }
    }
}
