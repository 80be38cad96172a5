package dev.balsa.chaos.scripted;

import static dev.balsa.proto.v1.MirrorServiceGrpc.getImportMirrorOffsetsMethod;
import static dev.balsa.proto.v1.MirrorServiceGrpc.getImportMirrorQueueMethod;
import static dev.balsa.proto.v1.MirrorServiceGrpc.getListMirrorsMethod;
import static dev.balsa.proto.v1.MirrorServiceGrpc.getPromoteMirrorsMethod;
import static dev.balsa.proto.v1.MirrorServiceGrpc.getPutMirrorMethod;
import static dev.balsa.proto.v1.MirrorServiceGrpc.getReportMirrorsMethod;
import static dev.balsa.proto.v1.ProduceServiceGrpc.getProduceMethod;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the brokers' guarantees for mirror topics, including the fencing of delayed requests. */
class MirrorServiceTest {
    private static final String SOURCE = "topic: 't' source {cluster_id: 'kafka' topic_id: 'first'} ";
    private static final String CLIENT_WRITE =
            "writes {target {topic: 't'} records {records {key: 'k' value: 'client'}}}";

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("log.retention.check.interval.ms", "1000")
            .option("offsets.retention.minutes", "1")
            .option("offsets.retention.check.interval.ms", "1000")
            .startAll();
    private final TextCalls calls = new TextCalls(cluster, 2);
    private String topicId = "";

    @Test
    void onlyTheMirrorWritesUntilThePromotionAndOnlyClientsAfterIt() {
        put("partitions: 1");
        calls.untilAccepted(getProduceMethod(), mirrorWrite(0, 5, "copied"));
        assertEquals(Set.of("MIRROR_READ_ONLY"), calls.errors(getProduceMethod(), CLIENT_WRITE));
        assertEquals(
                Set.of("MIRROR_READ_ONLY"),
                calls.errors(TopicServiceGrpc.getAddPartitionsMethod(), "name: 't' partitions: 2"));

        promote();
        promote();

        assertEquals(Set.of("NOT_A_MIRROR"), calls.errors(getProduceMethod(), mirrorWrite(6, 0, "late")));
        assertEquals(Set.of("NOT_A_MIRROR"), calls.errors(getPutMirrorMethod(), SOURCE + "partitions: 1"));
        assertEquals(6, cluster.via(2).produce("t", 0, "client").getBaseOffset());
    }

    @Test
    void leaderThatMissedThePromotionNeitherTakesMirrorWritesNorRejectsClientsForGood() {
        put("partitions: 1");
        cluster.via(2).transferLeadership("t", 0, 1);
        calls.untilAccepted(getProduceMethod(), mirrorWrite(0, 0, "copied"));
        cluster.via(2).transferLeadership("t", 0, 2);
        cluster.cutMetadata(1);
        promote();
        cluster.via(2).produce("t", 0, "client");
        cluster.via(2).transferLeadership("t", 0, 1);
        assertEquals(2, cluster.via(1).endOffset("t", 0));
        assertTrue(cluster.broker(1).image().topic("t").isMirror());

        var stale = new TextCalls(cluster, 1);
        assertEquals(Set.of("NO_LEADER"), stale.errors(getProduceMethod(), mirrorWrite(2, 0, "late")));
        assertEquals(Set.of("NO_LEADER"), stale.errors(getProduceMethod(), CLIENT_WRITE));
        assertEquals(List.of("copied", "client"), cluster.via(1).values("t", 0));
    }

    @Test
    void leaderWhoseMetadataLacksTheTopicTakesNoClientWrite() {
        put("partitions: 1");
        cluster.cutMetadata(1);
        cluster.broker(1).cutPower();
        cluster.broker(1).deleteState();
        cluster.broker(1).launch();
        cluster.via(2).transferLeadership("t", 0, 1);
        assertNull(cluster.broker(1).image().topic("t"));

        assertEquals(Set.of("NO_LEADER"), calls.errors(getProduceMethod(), CLIENT_WRITE));
        cluster.await(
                "a broker that knows the topic leads", () -> cluster.via(2).leader("t", 0) != 1);
    }

    @Test
    void powerCutDoesNotMakeAnAdoptedTopicWritableAgain() {
        cluster.via(2).createTopic("t", 1, 3);
        // A graceful stop makes the writable topic durable.
        cluster.stop(1);
        cluster.start(1);
        put("partitions: 1");
        cluster.cutMetadata(1);
        cluster.broker(1).cutPower();
        cluster.broker(1).launch();
        cluster.via(2).transferLeadership("t", 0, 1);

        assertFalse(calls.errors(getProduceMethod(), CLIENT_WRITE).isEmpty());
        assertEquals(0, cluster.via(2).endOffset("t", 0));
    }

    @Test
    void rulesOfTheTopicDoNotApplyToWhatTheSourceHasAccepted() {
        put("partitions: 1" + option("cleanup.policy", "compact") + option("max.message.bytes", "2000")
                + option("message.timestamp.type", "LogAppendTime") + option("compression.type", "gzip"));
        String large = "x".repeat(3_000);

        calls.untilAccepted(getProduceMethod(), mirrorWrite(0, 7) + mirrorWrite(7, 2, large));

        var record = cluster.via(2).fetch("t", 0, 7).getData().getRecords().getRecords(0);
        assertEquals(List.of(9L, 42L), List.of(record.getOffset(), record.getTimestampMs()));
        assertEquals(Set.of("RECORD_TOO_LARGE"), calls.errors(getProduceMethod(), mirrorWrite(10, 0, large, large)));
        String deletion = "target {topic: 't'} before_offset: 8 mirror_topic_id: '%s'";
        var method = PartitionServiceGrpc.getDeleteRecordsMethod();
        assertEquals(Set.of("UNKNOWN_TOPIC"), calls.errors(method, deletion.formatted(new UUID(1, 1))));
        assertEquals(8, calls.call(method, deletion.formatted(topicId)).getLogStartOffset());
        promote();
        assertEquals(Set.of("NOT_A_MIRROR"), calls.errors(method, deletion.formatted(topicId)));
    }

    @Test
    void optionsFollowTheSourceExceptThoseOfTheOperator() {
        cluster.via(2).createTopic("t", 1, 3, Map.of("retention.ms", "1111"));
        put("partitions: 2" + option("retention.ms", "1111") + option("segment.ms", "2222")
                + option("delete.retention.ms", "2222") + option("min.compaction.lag.ms", "2222"));
        cluster.via(2).alterTopic("t", "segment.ms", "3333");

        MirrorTopic updated = put("partitions: 3" + option("retention.ms", "4444") + option("segment.ms", "4444")
                + option("delete.retention.ms", "4444"));

        assertEquals(
                Map.of("retention.ms", "1111", "segment.ms", "3333", "delete.retention.ms", "4444"),
                updated.getConfigsMap());
        assertEquals(3, updated.getPartitions());
        assertEquals(
                Set.of("TOPIC_EXISTS"),
                calls.errors(getPutMirrorMethod(), SOURCE.replace("first", "second") + "partitions: 3"));
    }

    @Test
    void topicWithRecordsDoesNotBecomeAMirror() {
        cluster.via(2).createTopic("t", 2, 3);
        cluster.via(2).produce("t", 1, "own");

        assertEquals(Set.of("TOPIC_EXISTS"), calls.errors(getPutMirrorMethod(), SOURCE + "partitions: 2"));
    }

    @Test
    void recordsAndOffsetsExpireOnlyAfterThePromotion() {
        put("partitions: 1" + option("retention.ms", "1000"));
        calls.untilAccepted(getProduceMethod(), mirrorWrite(0, 0, "copied"));
        calls.call(getImportMirrorOffsetsMethod(), offsetImport(1));
        cluster.advance(Duration.ofSeconds(90));
        assertEquals(0, cluster.via(2).startOffset("t", 0));

        promote();
        cluster.advance(Duration.ofSeconds(30));

        assertEquals(1, cluster.via(2).startOffset("t", 0));
        assertEquals(1, fetchOffset().getOffset());
        cluster.await("the offset expires", () -> !fetchOffset().hasOffset());
    }

    @Test
    void delayedImportOverwritesNeitherANewerImportNorACommit() {
        put("partitions: 1");
        String delayed = offsetImport(3);
        calls.call(getImportMirrorOffsetsMethod(), offsetImport(5));
        assertEquals(Set.of("OFFSET_MISMATCH"), calls.errors(getImportMirrorOffsetsMethod(), delayed));

        delayed = offsetImport(7);
        cluster.advance(Duration.ofMillis(1));
        cluster.via(2).commit("g", "t", 0, 5);
        assertEquals(Set.of("OFFSET_MISMATCH"), calls.errors(getImportMirrorOffsetsMethod(), delayed));

        promote();
        assertEquals(Set.of("NOT_A_MIRROR"), calls.errors(getImportMirrorOffsetsMethod(), offsetImport(7)));
        assertEquals(5, fetchOffset().getOffset());
    }

    /** Once the brokers have accepted the jump, the time of the coordinator's log stands still for as long again. */
    @Test
    void delayedImportOverwritesNoCommitAfterTheClocksWereSetBack() {
        put("partitions: 1");
        calls.call(getImportMirrorOffsetsMethod(), offsetImport(4));
        for (int id = 1; id <= 3; id++) {
            cluster.broker(id).setClockError(Duration.ofSeconds(-40));
        }
        for (int round = 0; round < 24; round++) {
            cluster.advance(Duration.ofSeconds(5));
            calls.call(getImportMirrorOffsetsMethod(), offsetImport(5));
            String delayed = offsetImport(7);

            cluster.via(2).commit("g", "t", 0, 5);

            assertEquals(Set.of("OFFSET_MISMATCH"), calls.errors(getImportMirrorOffsetsMethod(), delayed));
        }
    }

    @Test
    void queueFollowsItsSourceUntilItHasWorkersOrIsPromoted() {
        put("partitions: 1");
        calls.untilAccepted(getProduceMethod(), mirrorWrite(0, 0, "a", "b", "c"));
        String delayed = queueImport(0);
        calls.call(getImportMirrorQueueMethod(), queueImport(1));
        calls.call(getImportMirrorQueueMethod(), queueImport(2));
        assertEquals(Set.of("OFFSET_MISMATCH"), calls.errors(getImportMirrorQueueMethod(), delayed));

        var received = calls.call(QueueServiceGrpc.getReceiveMethod(), "group: 'q' topic: 't' wait_ms: 5000");

        assertTrue(received.toString().contains("\"c\"") && !received.toString().contains("\"b\""), received::toString);
        assertEquals(Set.of("GROUP_NOT_EMPTY"), calls.errors(getImportMirrorQueueMethod(), queueImport(3)));
        promote();
        assertEquals(Set.of("NOT_A_MIRROR"), calls.errors(getImportMirrorQueueMethod(), queueImport(3)));
    }

    @Test
    void queueIsNotReplacedOnceWorkersHaveFinishedRecords() {
        put("partitions: 1");
        calls.untilAccepted(getProduceMethod(), mirrorWrite(0, 0, "a", "b", "c"));
        calls.call(getImportMirrorQueueMethod(), queueImport(0));
        var received = calls.call(QueueServiceGrpc.getReceiveMethod(), "group: 'q' topic: 't' wait_ms: 5000");
        received.getDeliveriesList()
                .forEach(record -> calls.untilAccepted(
                        QueueServiceGrpc.getAcknowledgeMethod(),
                        "group: 'q' acknowledgements {receipt: '" + record.getReceipt()
                                + "' type: ACKNOWLEDGE_TYPE_ACCEPT}"));

        assertEquals(Set.of("GROUP_NOT_EMPTY"), calls.errors(getImportMirrorQueueMethod(), queueImport(1)));
    }

    @Test
    void delayedChangeOfASettingCannotFollowAPromotion() {
        put("partitions: 1");
        String token =
                " promotions_token: '" + calls.call(getListMirrorsMethod(), "").getPromotionsToken() + "'";
        String acl =
                "{principal: 'User:a' host: '*' operation: ACL_OPERATION_TYPE_READ resource_type: ACL_RESOURCE_TYPE_TOPIC"
                        + " resource_name: 't' pattern_type: ACL_PATTERN_TYPE_LITERAL permission: ACL_PERMISSION_TYPE_ALLOW}";
        Map<MethodDescriptor<?, ?>, String> changes = Map.of(
                SecurityServiceGrpc.getCreateAclsMethod(),
                "acls " + acl,
                SecurityServiceGrpc.getDeleteAclsMethod(),
                "filters " + acl,
                SecurityServiceGrpc.getAlterClientQuotaMethod(),
                "quota {entity {user: 'a'} values {key: 'producer_byte_rate' value: 9999}}",
                ConfigServiceGrpc.getAlterConfigsMethod(),
                "type: CONFIG_RESOURCE_TYPE_GROUP name: 'q' changes {name: 'share.delivery.count.limit' value: '3'}");
        changes.forEach((method, request) -> calls.call(method, request + token));

        promote();

        changes.forEach((method, request) ->
                assertEquals(Set.of("NOT_A_MIRROR"), calls.errors(method, request + token), request));
    }

    @Test
    void stopAndLastKnownLagSurviveARollingRestart() {
        put("partitions: 1");
        String report = "reports {topic_id: '" + topicId + "' partitions {state: MIRROR_STATE_%s}}";
        calls.call(getReportMirrorsMethod(), report.formatted("COPYING end_offset: 3 source_end_offset: 8"));
        calls.call(
                getReportMirrorsMethod(),
                report.formatted("STOPPED end_offset: 4 source_end_offset: -1 detail: 'diverged'"));

        for (int id : cluster.running()) {
            cluster.kill(id);
            cluster.start(id);
            cluster.advance(Duration.ofSeconds(11));
        }

        for (int id : cluster.running()) {
            GetClusterResponse health = cluster.via(id).health();
            assertTrue(health.getProblemsList().toString().contains("diverged"), health::toString);
            assertTrue(health.getWarningsList().toString().contains("MIRROR_NOT_RUNNING"), health::toString);
        }
        assertEquals(8, describe().getReport().getPartitions(0).getSourceEndOffset());
        promote();
        assertFalse(cluster.via(2).health().toString().contains("MIRROR"));
    }

    private MirrorTopic put(String fields) {
        MirrorTopic mirror = calls.call(getPutMirrorMethod(), SOURCE + fields).getMirror();
        topicId = mirror.getTopicId();
        cluster.awaitHealthy();
        return mirror;
    }

    private static String option(String name, String value) {
        return " configs {key: '%s' value: '%s'}".formatted(name, value);
    }

    private MirrorTopic describe() {
        return calls.call(getListMirrorsMethod(), "").getMirrors(0);
    }

    private void promote() {
        calls.call(getPromoteMirrorsMethod(), "topics {topic: 't' topic_id: '" + topicId + "' end_offsets: -1}");
    }

    private String mirrorWrite(long endOffset, int gap, String... values) {
        var batch = new RecordBatchBuilder(64);
        batch.skipTo(gap);
        for (String value : values) {
            batch.append(42, null, StandardCharsets.UTF_8.encode(value), List.of());
        }
        return "writes {target {topic: 't' partition: 0} mirror: true topic_id: '%s' expected_end_offset: %d encoded_batch: '%s'}"
                .formatted(
                        topicId,
                        endOffset,
                        TextFormat.escapeBytes(ByteString.copyFrom(batch.build(ProducerStamp.NONE))));
    }

    private FetchedOffset fetchOffset() {
        return calls.call(OffsetServiceGrpc.getFetchOffsetsMethod(), "group: 'g' partitions {topic: 't'}")
                .getOffsets(0);
    }

    /** Returns a request that expects the present offset. */
    private String offsetImport(long offset) {
        FetchedOffset present = fetchOffset();
        return "group: 'g' offsets {target {topic: 't'} topic_id: '%s' offset: %d expected_committed_at_ms: %d %s}"
                .formatted(
                        topicId,
                        offset,
                        present.getCommittedAtMs(),
                        present.hasOffset() ? "expected_offset: " + present.getOffset() : "");
    }

    /** Returns a request that expects the present queue. */
    private String queueImport(long offset) {
        MirrorTopic mirror = describe();
        return "group: 'q' topic: 't' topic_id: '%s' start_offsets: %d expected_queue_id: %d"
                .formatted(
                        topicId,
                        offset,
                        mirror.getQueuesCount() == 0 ? 0 : mirror.getQueues(0).getQueueId());
    }
}
