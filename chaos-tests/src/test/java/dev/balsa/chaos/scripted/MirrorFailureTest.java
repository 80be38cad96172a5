package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.scripted.MirrorSteps.assertMentions;
import static dev.balsa.chaos.workload.ModelLog.record;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.chaos.simulated.BlockingClient;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.workload.MirrorCommands.Command;
import dev.balsa.chaos.workload.ModelCluster;
import dev.balsa.chaos.workload.ModelLog;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.mirror.Mirror;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.ImportMirrorOffsetsRequest;
import dev.balsa.proto.v1.ListMirrorsRequest;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.TimestampType;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests recovery and health reports after each failure of the source, the copy or the mirror process. */
class MirrorFailureTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final TopicPartition RESULTS = new TopicPartition("results", 0);
    private static final List<String> FIRST = List.of("a", "b", "c");

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("offsets.topic.num.partitions", "1")
            .option("rollback.check.timeout.ms", "0")
            .withObjectStore()
            .startAll();
    private final BlockingClient copy = cluster.via(1);
    private final ModelCluster source = new ModelCluster(() -> cluster.elapsed().toMillis());
    private final MirrorSteps steps = new MirrorSteps(cluster, source);

    @BeforeEach
    void fillSource() {
        source.createTopic("orders", 1, Map.of());
        source.createTopic("results", 1, Map.of());
        FIRST.forEach(this::append);
        commit(2);
    }

    @AfterEach
    void endMirrors() {
        steps.close();
    }

    @Test
    void killsLostResponsesAndASecondMirrorRepeatNothing() {
        Command first = steps.runUntilEqual();
        steps.run().process().loseResponses(request -> request instanceof ProduceRequest ? 0 : -1);
        appendSlowly();
        first.process().kill();
        appendSlowly();
        int leader = copy.leader("orders", 0);
        cluster.kill(leader);
        appendSlowly();
        cluster.start(leader);

        steps.awaitEqual();
        assertEquals(orders().endOffset(), copy.values("orders", 0).size());
    }

    @Test
    void emptyTopicBecomesAMirrorAndKeepsItsOptions() {
        source.topic("orders").options().putAll(Map.of("retention.ms", "1000000", "segment.ms", "500000"));
        copy.createTopic("orders", 1, 3, Map.of("retention.ms", "777000"));
        cluster.awaitHealthy();
        assertEquals("", steps.problems(Mirror::plan));

        steps.runUntilEqual();

        Map<String, String> options = cluster.broker(1).image().topic("orders").configs();
        assertEquals("777000", options.get("retention.ms"));
        assertEquals("500000", options.get("segment.ms"));
        assertReadOnly();
    }

    @Test
    void topicWithRecordsIsNamedAndRejected() {
        copy.createTopic("orders", 1, 3);
        copy.produce("orders", 0, "own");

        assertMentions("topic orders", steps.problems(Mirror::plan));
        assertMentions("topic orders", steps.problems(steps.run()));

        copy.produce("orders", 0, "more");
        assertEquals(List.of("own", "more"), copy.values("orders", 0));
    }

    @Test
    void outageOfTheSourceIsWaitedOutAlsoByANewMirror() {
        Command mirror = steps.runUntilEqual();
        source.setDown(true);
        append("d");

        steps.awaitHealth("MIRROR_WAITING", "s ago): the source does not respond");
        assertEquals(FIRST, copy.values("orders", 0));
        assertMentions("the source does not respond", steps.promote());
        mirror.process().kill();
        steps.run();
        cluster.advance(Duration.ofSeconds(5));
        steps.awaitHealth("MIRROR_WAITING", "(last report 0 s ago): the source does not respond");

        source.setDown(false);
        steps.awaitEqual();
    }

    @Test
    void missingMirrorIsReportedWithTheAgeOfItsLastReport() {
        steps.runUntilEqual().process().kill();
        cluster.advance(Duration.ofSeconds(29));

        steps.awaitHealth("MIRROR_NOT_RUNNING", "(last report 31 s ago)");
        assertEquals(FIRST, copy.values("orders", 0));
        steps.runUntilEqual();
    }

    @Test
    void fullDiskIsWaitedOut() {
        steps.runUntilEqual();
        cluster.running().forEach(id -> cluster.broker(id).fillDisk());
        steps.awaitHealth("DISK_FULL", "broker");
        cluster.advance(Duration.ofSeconds(2));
        append("d");
        cluster.advance(Duration.ofSeconds(5));

        steps.awaitHealth("MIRROR_WAITING", "DISK_FULL");
        assertEquals(FIRST, copy.values("orders", 0));

        cluster.running().forEach(id -> cluster.broker(id).freeDisk());
        steps.awaitEqual();
    }

    @Test
    void retentionThatOvertakesAPartitionStopsOnlyItUntilTheGapIsAccepted() {
        Command mirror = steps.runUntilEqual();
        List.of("d", "e", "f").forEach(this::append);
        orders().deleteBefore(5);
        commit(6);

        assertStops("offsets 3 to 4");
        source.log(RESULTS).append(record(null, "other"));
        cluster.eventually(() -> assertEquals(List.of("other"), copy.values("results", 0)));

        mirror.process().kill();
        steps.run("orders-0");
        steps.awaitEqual();
        assertEquals(List.of("f"), copy.values("orders", 0));
    }

    @Test
    void missedTombstoneStopsACompactedTopicUntilItIsCopiedAgain() {
        source.topic("orders").options().putAll(Map.of("cleanup.policy", "compact", "delete.retention.ms", "5000"));
        steps.runUntilEqual().process().kill();
        orders().append(record("a", null));
        append("d");
        cluster.advance(Duration.ofSeconds(6));
        orders().compact(Long.MAX_VALUE);
        steps.run();

        steps.awaitHealth("MIRROR_STOPPED", "delete.retention.ms");
        assertMentions("delete.retention.ms", steps.promote());
        copyAgain();
    }

    /** The new tail is shorter than the lost one, as long, or longer. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 20})
    void lostTailOfTheSourceStopsThePartitionAndTruncatesNothing(int newRecords) {
        steps.runUntilEqual();
        orders().elect(2);
        IntStream.range(0, newRecords).forEach(i -> append("new-" + i));
        commit(orders().endOffset());

        assertStops("diverged");
        copyAgain();
    }

    /** A missing record alone could be the work of the source's cleaner. */
    @Test
    void lostTailOfACompactedSourceIsFoundAlsoByTheNextProcess() {
        source.topic("orders").options().put("cleanup.policy", "compact");
        steps.runUntilEqual();
        orders().elect(2);
        orders().endTransaction(7, false);
        IntStream.range(0, 20).forEach(i -> append("new-" + i));

        steps.awaitHealth("MIRROR_STOPPED", "diverged");
        assertMentions("diverged", steps.promote());
    }

    /** Only a full comparison finds it, since the last records are equal. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void divergenceBeforeTheLastRecordsStaysInHealthUntilItIsGone(boolean isFoundByPromotion) {
        IntStream.range(0, 20).forEach(i -> append("same-" + i));
        steps.runUntilEqual();
        orders().elect(2);
        append("other");
        IntStream.range(0, 20).forEach(i -> append("same-" + i));
        append("d");
        cluster.eventually(() -> assertEquals(24, copy.endOffset("orders", 0)));

        String difference = "orders-0: the logs have diverged: the records at offset 2 differ";
        assertMentions(
                difference, steps.problems(isFoundByPromotion ? mirror -> mirror.promote(true) : Mirror::verify));
        steps.awaitHealth("MIRROR_DIVERGED", difference);
        assertMentions(difference, steps.promote());

        cluster.kill(1, 2, 3);
        cluster.start(1, 2, 3);
        source.topic("orders").options().put("segment.ms", "500000");
        append("e");
        cluster.eventually(() -> assertEquals(25, copy.endOffset("orders", 0)));
        cluster.await(
                "the option is copied",
                () -> "500000"
                        .equals(cluster.broker(1)
                                .image()
                                .topic("orders")
                                .configs()
                                .get("segment.ms")));
        steps.awaitHealth("MIRROR_DIVERGED", difference);
        assertFalse(copy.health().getHealthy());

        commit(3);
        orders().deleteBefore(3);
        steps.awaitEqual();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lostTailReachesHealthWithoutARunningMirror(boolean isFoundByPromotion) {
        steps.runUntilEqual().process().kill();
        orders().elect(2);

        assertMentions("lost its tail", isFoundByPromotion ? steps.promote() : steps.problems(Mirror::verify));
        steps.awaitHealth("MIRROR_DIVERGED", "lost its tail");
        assertMentions("ends at offset 2", steps.problems(Mirror::verify));
        steps.awaitHealth("MIRROR_DIVERGED", "lost its tail");

        steps.forcePromotion();
        steps.awaitHealth("MIRROR_DIVERGED", "");
    }

    @Test
    void recordsOfClientsAfterAPromotionDuringAComparisonAreNoDivergence() {
        steps.runUntilEqual().process().kill();
        Command verify = steps.start(Mirror::verify);
        var offsetFetches = new AtomicInteger();
        verify.process().loseResponses(request -> {
            // The second one is the last request before the records are compared.
            if (request instanceof FetchOffsetsRequest && offsetFetches.incrementAndGet() == 2) {
                verify.process().pause(10_000);
            }
            return -1;
        });
        cluster.await("the verification pauses", () -> offsetFetches.get() == 2);
        steps.forcePromotion();
        copy.produce("orders", 0, "own");
        append("d");

        String problems = steps.problems(verify);
        assertMentions("offsets 3 to 3, which the promoted copy lacks", problems);
        assertFalse(problems.contains("diverged"), problems);
    }

    /** Leaders take writes without a controller, so this one cannot know better. */
    @Test
    void writeToALeaderThatMissedTheAdoptionIsKeptAndReported() {
        copy.createTopic("orders", 1, 3);
        cluster.awaitHealthy();
        BlockingClient other = cluster.via(2);
        other.transferLeadership("orders", 0, 2);
        cluster.cutMetadata(1);
        steps.run();
        cluster.eventually(() -> assertEquals(FIRST, other.values("orders", 0)));
        other.transferLeadership("orders", 0, 1);
        copy.produce("orders", 0, "own");
        cluster.heal();
        append("d");

        steps.awaitHealth("MIRROR_STOPPED", "the records at offset 3 differ");
        assertMentions("diverged", steps.promote());
        assertEquals(List.of("a", "b", "c", "own"), copy.values("orders", 0));
    }

    @Test
    void promotionThatAForcedRecoveryHasLostCostsNoRecordAndCanBeRepeated() {
        steps.runUntilEqual();
        cluster.awaitHealthy();
        cluster.via(2).transferLeadership("orders", 0, 2);
        String topicId = cluster.broker(1).image().topic("orders").id().toString();
        cluster.cutMetadata(1);
        // Elects another controller, so that broker 1 does not append the promotion.
        cluster.via(2).createTopic("other", 1, 1);
        var _ = new TextCalls(cluster, 2)
                .call(
                        MirrorServiceGrpc.getPromoteMirrorsMethod(),
                        "topics {topic: 'orders' topic_id: '" + topicId + "' end_offsets: 3}");
        cluster.via(2).produce("orders", 0, "own");
        cluster.via(2).commit("readers", "orders", 0, 4);
        cluster.advance(Duration.ofSeconds(10));
        orders().deleteBefore(3);
        cluster.kill(2, 3);
        cluster.heal();
        new RecoverySteps(cluster).replace(2, 3);
        copy.recover();

        steps.awaitHealth("MIRROR_STOPPED", "balsa mirror promote --force");
        assertReadOnly();
        steps.forcePromotion();
        copy.produce("orders", 0, "more");
        assertEquals(List.of("a", "b", "c", "own", "more"), copy.values("orders", 0));
        assertEquals(4, committed());
    }

    @Test
    void deletedSourceTopicKeepsItsCopyAndOffsets() {
        steps.runUntilEqual();
        source.deleteTopic("orders");

        assertStops("deleted at the source");
    }

    @Test
    void recreatedSourceTopicMovesNeitherBoundOfTheCopy() {
        steps.runUntilEqual();
        source.createTopic("orders", 1, Map.of());
        List.of("a", "b", "c", "d").forEach(this::append);
        orders().deleteBefore(2);
        commit(3);

        assertStops("created again");
        copyAgain();
    }

    @Test
    void anotherClusterAtTheAddressEndsTheMirror() {
        Command mirror = steps.runUntilEqual();
        source.setId("other");
        append("d");
        orders().deleteBefore(2);
        commit(3);

        assertMentions("another cluster", steps.problems(mirror));
        assertStops("another cluster");
    }

    @Test
    void clusterDoesNotMirrorItself() {
        source.setId(copy.metadata().getClusterId());

        assertMentions("the same cluster", steps.problems(Mirror::plan));
        assertMentions("the same cluster", steps.problems(steps.run()));
    }

    @Test
    void recordsThatAClientDeletesOnTheCopyAreReported() {
        steps.runUntilEqual();
        var _ = TextCalls.of(cluster)
                .call(PartitionServiceGrpc.getDeleteRecordsMethod(), "target { topic: 'orders' } before_offset: 2");

        steps.awaitHealth("MIRROR_INCOMPLETE", "before offset 2 are deleted only on the copy");
        assertMentions("delete them at the source too", steps.promote());
        orders().deleteBefore(2);
        steps.awaitEqual();
    }

    @Test
    void openTransactionHoldsThePartitionTheOffsetsAndThePromotion() {
        steps.runUntilEqual();
        source.log(RESULTS).appendInTransaction(7, record(null, "open"));
        source.log(RESULTS).append(record(null, "result of c"));
        commit(3);

        steps.awaitHealth("MIRROR_WAITING", "producer 7");
        steps.awaitHealth("MIRROR_INCOMPLETE", "group offsets");
        assertMentions("producer 7", steps.promote());
        assertEquals(0, copy.endOffset("results", 0));
        assertEquals(2, committed());

        source.log(RESULTS).endTransaction(7, false);
        steps.awaitEqual();
        assertEquals("", steps.promote());
    }

    @Test
    void forcedPromotionDoesNotGuessWhichOfSeveralSourcesIsLost() {
        steps.runUntilEqual();
        TextCalls.of(cluster)
                .call(
                        MirrorServiceGrpc.getPutMirrorMethod(),
                        "topic: 'other' partitions: 1 source {cluster_id: 'other' topic_id: 't'}");

        assertMentions("--topics", steps.tryForcePromotion());
        assertEquals(
                "MIRROR_READ_ONLY",
                copy.tryProduce("orders", 0, "own").getError().getReason());
    }

    @Test
    void forcedPromotionRaisesAnOffsetThatTheLogStartHasPassed() {
        steps.runUntilEqual();
        source.log(RESULTS).appendInTransaction(7, record(null, "holds the offsets"));
        append("d");
        commit(3);
        orders().deleteBefore(3);
        cluster.eventually(() -> assertEquals(List.of("d"), copy.values("orders", 0)));
        assertEquals(2, committed());

        steps.forcePromotion();
        assertEquals(3, committed());
    }

    @Test
    void offsetThatIsPendingOrBeyondTheEndIsNamedAndNotCopied() {
        steps.runUntilEqual();
        source.group("readers").pending().add(ORDERS);
        assertMentions("group readers has an offset for orders-0 pending", steps.promote());

        source.group("readers").pending().clear();
        commit(4);
        steps.awaitHealth("MIRROR_INCOMPLETE", "group readers has an offset beyond the end");
        assertMentions("group readers has an offset beyond the end", steps.promote());
        assertEquals(2, committed());

        append("d");
        steps.awaitEqual();
    }

    @Test
    void batchesAreSplitAndALargerRecordIsCopied() {
        source.topic("orders").options().put("max.message.bytes", "1024");
        IntStream.range(0, 40).forEach(_ -> append("x".repeat(200)));
        append("y".repeat(50_000));

        steps.runUntilEqual();
    }

    @Test
    void recordAboveTheBrokersLimitIsNeverSkipped() {
        steps.runUntilEqual();
        orders().append(record(null, "").setValue(UnsafeByteOperations.unsafeWrap(new byte[RecordBatch.MAX_BYTES])));
        append("e");

        assertStops("the record at offset 3 is too large");
    }

    @Test
    void lateWriteAndImportCannotFollowAClient() {
        Set<Class<?>> delayed = new HashSet<>();
        steps.runUntilEqual().process().loseResponses(request -> {
            if (request instanceof ProduceRequest || request instanceof ImportMirrorOffsetsRequest) {
                delayed.add(request.getClass());
                return 5_000;
            }
            return -1;
        });
        commit(3);
        cluster.await("an import is in flight", () -> delayed.size() == 1);
        // Two batches, of which the second expects the end that the client's record leads to.
        append("d");
        orders().append(record("e", "e").setTimestampType(TimestampType.TIMESTAMP_TYPE_LOG_APPEND_TIME));
        cluster.await("a write is in flight", () -> delayed.size() == 2);
        source.setDown(true);

        steps.forcePromotion();
        copy.produce("orders", 0, "own");
        copy.commit("readers", "orders", 0, 2);
        source.setDown(false);
        cluster.advance(Duration.ofSeconds(10));

        assertEquals(List.of("a", "b", "c", "own"), copy.values("orders", 0));
        assertEquals(2, committed());
    }

    @Test
    void writesToTheSourceAfterThePromotionAreReportedAndNotCopied() {
        steps.runUntilEqual();
        assertEquals("", steps.promote());
        List.of("d", "e").forEach(this::append);
        commit(3);

        steps.awaitHealth("MIRROR_SOURCE_WRITTEN", "offsets 3 to 4");
        assertEquals(FIRST, copy.values("orders", 0));
        assertEquals(2, committed());
    }

    @Test
    void newPartitionOfTheSourceAfterThePromotionIsReported() {
        steps.runUntilEqual();
        assertEquals("", steps.promote());

        source.topic("orders").logs().add(new ModelLog());

        steps.awaitHealth("MIRROR_SOURCE_WRITTEN", "further partitions");
    }

    @Test
    void mirrorWaitsForTheBrokersThatANewTopicNeeds() {
        ScriptedCluster degraded = new ScriptedCluster(3, 1).startAll();
        degraded.kill(2, 3);
        degraded.advance(Duration.ofSeconds(20));

        try (var other = new MirrorSteps(degraded, source)) {
            Command mirror = other.run();
            degraded.advance(Duration.ofSeconds(10));
            assertFalse(mirror.result().isDone());
            degraded.start(2, 3);
            other.awaitEqual();
        }
    }

    @Test
    void deletionAtTheSourceAfterThePromotionDeletesNothing() {
        steps.runUntilEqual().process().loseResponses(request -> request instanceof ListMirrorsRequest ? 0 : -1);
        assertEquals("", steps.promote());

        orders().deleteBefore(3);
        cluster.advance(Duration.ofSeconds(3));

        assertEquals(FIRST, copy.values("orders", 0));
    }

    @Test
    void restoredCopyIsStillAMirrorAndContinuesAtItsEnd() {
        orders().endTransaction(7, true);
        Command mirror = steps.runUntilEqual();
        var backup = new BackupCalls(cluster).backUp();
        append("d");
        commit(5);
        steps.awaitEqual();
        mirror.process().kill();

        ScriptedCluster restored = cluster.otherCluster(1).startAll();
        BackupCalls calls = new BackupCalls(restored);
        calls.complete(calls.restore(backup, ""));

        assertEquals(4, restored.via(1).endOffset("orders", 0));
        assertEquals(
                "MIRROR_READ_ONLY",
                restored.via(1).tryProduce("orders", 0, "own").getError().getReason());
        try (var again = new MirrorSteps(restored, source)) {
            again.runUntilEqual();
        }
    }

    @Test
    void forcedRecoveryLosesNothingThatTheSourceStillHas() {
        Command mirror = steps.runUntilEqual();
        cluster.awaitHealthy();
        cluster.kill(1);
        append("d");
        commit(4);
        steps.awaitEqual();
        cluster.kill(2, 3);
        cluster.start(1);
        new RecoverySteps(cluster).replace(2, 3);
        copy.recover();

        steps.awaitEqual();
        assertFalse(mirror.result().isDone());
        assertReadOnly();
    }

    @Test
    void offsetIsNotStoredBeyondWhatAForcedRecoveryHasLeft() {
        steps.runWithRareChecksOfTheCopy();
        steps.awaitEqual();
        cluster.awaitHealthy();
        cluster.kill(1);
        append("d");
        steps.awaitEqual();

        cluster.kill(2, 3);
        cluster.start(1);
        new RecoverySteps(cluster).replace(2, 3);
        copy.recover();
        commit(4);

        cluster.await("the offset is stored", () -> committed() == 4);
        assertEquals(4, copy.endOffset("orders", 0));
    }

    private ModelLog orders() {
        return source.log(ORDERS);
    }

    private void append(String value) {
        orders().append(record(value, value));
    }

    private void appendSlowly() {
        for (int i = 0; i < 20; i++) {
            cluster.advance(Duration.ofMillis(40));
            append("at-" + orders().endOffset());
        }
    }

    private void commit(long offset) {
        source.commit("readers", ORDERS, offset, Map.of());
    }

    private long committed() {
        return copy.committed("readers", "orders", 0);
    }

    private void assertReadOnly() {
        assertEquals(
                "MIRROR_READ_ONLY",
                copy.tryProduce("orders", 0, "own").getError().getReason());
    }

    /** Health and {@code promote} must name the cause, and the copy must stay as it was. */
    private void assertStops(String cause) {
        steps.awaitHealth("MIRROR_STOPPED", cause);
        assertFalse(copy.health().getHealthy());
        assertMentions(cause, steps.promote());
        assertEquals(FIRST, copy.values("orders", 0));
        assertEquals(2, committed());
        assertReadOnly();
    }

    /** Follows the remedy that health gives. */
    private void copyAgain() {
        steps.awaitHealth("MIRROR_STOPPED", "balsa topic delete orders");
        var _ = TextCalls.of(cluster).call(TopicServiceGrpc.getDeleteTopicMethod(), "name: 'orders'");
        cluster.eventually(() -> copy.topic("orders"));
        steps.awaitEqual();
    }
}
