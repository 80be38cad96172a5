package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.scripted.MirrorSteps.assertMentions;
import static dev.balsa.chaos.workload.ModelLog.record;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.BlockingClient;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.workload.MirrorCommands.Command;
import dev.balsa.chaos.workload.ModelCluster;
import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Mirror;
import dev.balsa.mirror.Tally;
import dev.balsa.mirror.TopicStatus;
import dev.balsa.proto.v1.DescribeQueueRequest;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the mirror's commands succeed only if all that is selected is equal, also in a move in stages. */
class MirrorVerdictTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final TopicPartition RESULTS = new TopicPartition("results", 0);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("offsets.topic.num.partitions", "1")
            .startAll();
    private final BlockingClient copy = cluster.via(1);
    private final ModelCluster source = new ModelCluster(() -> cluster.elapsed().toMillis());
    private final MirrorSteps steps = new MirrorSteps(cluster, source);

    @BeforeEach
    void fillSource() {
        source.createTopic("orders", 1, Map.of());
        source.createTopic("results", 1, Map.of());
        append(ORDERS, 10);
        commit("billing", 2);
    }

    @AfterEach
    void endMirrors() {
        steps.close();
    }

    @Test
    void offsetsArriveWhileSomeTransactionIsAlwaysOpen() {
        steps.runUntilEqual();
        source.log(RESULTS).appendInTransaction(1, record(null, "first"));
        commit("billing", 4);
        cluster.advance(Duration.ofSeconds(10));
        source.log(ORDERS).appendInTransaction(2, record(null, "second"));
        commit("billing", 6);
        cluster.advance(Duration.ofSeconds(10));
        assertEquals(2, committed("billing"));
        assertTrue(
                steps.status().getFirst().offsetsAgeMs() >= 19_000,
                () -> steps.status().toString());

        source.log(RESULTS).endTransaction(1, true);
        source.log(RESULTS).appendInTransaction(1, record(null, "third"));
        cluster.await("the first snapshot is stored", () -> committed("billing") == 4);

        source.log(ORDERS).endTransaction(2, true);
        source.log(RESULTS).endTransaction(1, true);
        steps.awaitEqual();
        cluster.eventually(() -> assertTrue(steps.status().getFirst().offsetsAgeMs() < 2_000));
    }

    @Test
    void ageOfTheOffsetsOutlastsTheMirror() {
        Command mirror = steps.runUntilEqual();
        steps.awaitHealthyStatus();
        mirror.process().kill();
        source.setDown(true);
        cluster.advance(Duration.ofSeconds(20));
        steps.run();
        cluster.advance(Duration.ofSeconds(10));

        TopicStatus status = steps.status().getFirst();
        assertTrue(status.reportAgeMs() < 5_000 && status.offsetsAgeMs() >= 30_000, status::toString);
    }

    @Test
    void forcedPromotionNamesTheGroupsAndLetsNoneSkip() {
        steps.runUntilEqual();
        source.log(RESULTS).appendInTransaction(1, record(null, "holds the offsets"));
        commit("billing", 4);
        cluster.advance(Duration.ofSeconds(2));
        commit("latecomer", 5);
        source.createShareGroup("workers");
        commit("workers", 5);
        cluster.advance(Duration.ofSeconds(5));
        assertFalse(TextCalls.of(cluster)
                .call(OffsetServiceGrpc.getFetchOffsetsMethod(), "group: 'latecomer'")
                .getOffsets(0)
                .hasOffset());
        source.setDown(true);

        Command forced = steps.startForcedPromotion();

        assertEquals("", steps.problems(forced));
        String notes = String.join("\n", forced.result().resultNow().notes());
        assertMentions("group billing may read up to 8 records again in orders-0", notes);
        assertMentions("group latecomer may read up to 10 records again in orders-0; it has no offset yet", notes);
        assertMentions("share group workers", notes);
        var offset = TextCalls.of(cluster)
                .call(OffsetServiceGrpc.getFetchOffsetsMethod(), "group: 'latecomer'")
                .getOffsets(0);
        assertTrue(offset.hasOffset() && offset.getOffset() == 0, offset::toString);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "records",
                "offsets",
                "new group",
                "members",
                "partition",
                "option",
                "recreated",
                "deleted on copy"
            })
    void promotionIsNotRepeatedOnceTheSidesDiffer(String change) {
        steps.runUntilEqual().process().kill();
        assertEquals("", steps.promote());
        copy.produce("orders", 0, "own");
        copy.commit("billing", "orders", 0, 11);
        assertEquals("", steps.problems(mirror -> mirror.promote(true)));

        switch (change) {
            case "records" -> append(ORDERS, 1);
            case "offsets" -> commit("billing", 3);
            case "new group" -> commit("other", 3);
            case "members" -> source.group("billing").assignedTopics().add("orders");
            case "partition" -> source.topic("orders").logs().add(source.log(RESULTS));
            case "option" -> source.topic("orders").options().put("retention.ms", "1000");
            case "recreated" -> source.createTopic("orders", 1, Map.of());
            default ->
                TextCalls.of(cluster)
                        .call(
                                PartitionServiceGrpc.getDeleteRecordsMethod(),
                                "target {topic: 'orders'} before_offset: 2");
        }

        assertFalse(steps.promote().isEmpty());
        assertEquals(change.equals("members"), steps.problems(Mirror::verify).isEmpty());
        assertEquals("", steps.with("--exclude-topics orders").promote());
    }

    @Test
    void outdatedRehearsalHoldsTheOtherTopicsUntilItIsCopiedAgain() {
        Command mirror = steps.runUntilEqual();
        assertEquals("", steps.with("--topics orders").promote());
        append(ORDERS, 5);

        assertMentions("offsets 10 to 14", steps.problems(Mirror::plan));
        assertMentions("offsets 10 to 14", steps.promote());
        assertEquals(
                "MIRROR_READ_ONLY",
                copy.tryProduce("results", 0, "own").getError().getReason());

        var _ = TextCalls.of(cluster).call(TopicServiceGrpc.getDeleteTopicMethod(), "name: 'orders'");
        steps.awaitHealth("MIRROR_INCOMPLETE", "restart the mirror");
        mirror.process().kill();
        steps.runUntilEqual();
        assertEquals("", steps.promote());
    }

    @Test
    void topicWithoutAMirrorFailsEveryCommand() {
        copy.createTopic("refunds", 1, 3);
        copy.produce("refunds", 0, "trial");
        steps.runUntilEqual();
        steps.awaitHealthyStatus();
        source.createTopic("refunds", 1, Map.of());

        assertMentions("topic refunds", steps.problems(Mirror::plan));
        Command verify = steps.start(Mirror::verify);
        assertMentions("topic refunds has no mirror", steps.problems(verify));
        assertEquals(
                new Tally(Tally.Subject.TOPICS, true, 2, 1, 0),
                verify.result().resultNow().tallies().getFirst());
        assertMentions("topic refunds has no mirror", steps.promote());
        assertFalse(steps.status().getFirst().isHealthy());

        assertEquals("", steps.with("--exclude-topics refunds").promote());
        cluster.advance(Duration.ofSeconds(3));
        assertMentions("topic refunds", steps.status().getFirst().details().toString());
    }

    @Test
    void newTopicUnderAPromotedNameIsNotBeingCopied() {
        steps.runUntilEqual();
        assertEquals("", steps.promote());

        source.createTopic("orders", 1, Map.of());

        steps.awaitHealth("MIRROR_INCOMPLETE", "created again at the source");
    }

    @Test
    void misspelledNameIsNoSuccess() {
        steps.runUntilEqual();
        MirrorSteps misspelled = steps.with("--topics orders --topics reslts");

        assertMentions("reslts", misspelled.problems(Mirror::plan));
        assertMentions("reslts", misspelled.problems(Mirror::verify));
        assertMentions("reslts", misspelled.promote());
        assertMentions("reslts", misspelled.tryForcePromotion());
        assertFalse(misspelled.status().stream().allMatch(TopicStatus::isHealthy));
        assertMentions("biling", steps.with("--groups biling").promote());
        steps.close();
        steps.with("--groups biling").run();
        steps.awaitHealth("MIRROR_INCOMPLETE", "biling");
    }

    @Test
    void movedConsumerKeepsItsOffsetsAndIsNamed() {
        source.commit("billing", RESULTS, 0, Map.of());
        steps.runUntilEqual();
        copy.commit("billing", "orders", 0, 10);
        commit("billing", 3);

        steps.awaitHealth("MIRROR_INCOMPLETE", "offset 3 at the source, offset 10 on the copy");
        assertMentions("--exclude-groups", steps.problems(Mirror::plan));
        assertMentions("--exclude-groups", steps.problems(Mirror::verify));
        assertMentions("--exclude-groups", steps.promote());
        assertEquals("", steps.with("--exclude-groups billing").promote());
        assertEquals(10, committed("billing"));
    }

    @Test
    void movedConsumerOutlastsTheDeletionOfItsGroupAtTheSource() {
        append(RESULTS, 1);
        source.commit("billing", RESULTS, 1, Map.of());
        steps.runUntilEqual();
        copy.commit("billing", "orders", 0, 2);
        source.deleteGroup("billing");
        cluster.advance(Duration.ofSeconds(3));

        steps.awaitHealthyStatus();
        assertEquals("", steps.promote());
        assertEquals(2, committed("billing"));
        assertEquals(1, copy.committed("billing", "results", 0));
    }

    @Test
    void queueThatWorkersHaveUsedOnTheCopyIsADifference() {
        source.createShareGroup("workers");
        commit("workers", 5);
        steps.runUntilEqual();
        TextCalls calls = TextCalls.of(cluster);
        calls.call(QueueServiceGrpc.getReceiveMethod(), "group: 'workers' topic: 'orders' wait_ms: 5000")
                .getDeliveriesList()
                .forEach(delivery -> calls.untilAccepted(
                        QueueServiceGrpc.getAcknowledgeMethod(),
                        "group: 'workers' acknowledgements {receipt: '%s' type: ACKNOWLEDGE_TYPE_ACCEPT}"
                                .formatted(delivery.getReceipt())));

        assertMentions("balsa queue delete workers", steps.problems(Mirror::verify));
        assertMentions("offset 5 at the source", steps.promote());
    }

    @Test
    void queueThatWasResetOnTheCopyIsADifference() {
        source.createShareGroup("workers");
        commit("workers", 5);
        steps.runUntilEqual().process().kill();

        resetQueue(9);

        assertMentions("offset 5 at the source, offset 9 on the copy", steps.problems(Mirror::verify));
        assertEquals("", steps.promote());
        assertEquals(5, queueStart());
    }

    @Test
    void queueBelowTheLogStartIsNoDifference() {
        source.createShareGroup("workers");
        commit("workers", 5);
        steps.runUntilEqual();

        source.log(ORDERS).deleteBefore(7);

        cluster.await("the log start is copied", () -> queueStart() == 7);
        assertEquals("", steps.promote());
    }

    @Test
    void producersMoveFirstAndTheirWorkersFollow() {
        source.createShareGroup("workers");
        commit("workers", 5);
        steps.runUntilEqual();
        assertEquals("", steps.with("--exclude-groups workers").promote());
        commit("workers", 10);

        assertMentions("balsa queue reset", steps.promote());
        resetQueue(10);
        assertEquals("", steps.promote());
    }

    @Test
    void queueThatIsDeletedOnTheCopyReturnsSoon() {
        source.createShareGroup("workers");
        commit("workers", 5);
        steps.runUntilEqual();
        for (int i = 0; i < 3; i++) {
            cluster.advance(Duration.ofSeconds(2));
            var _ = TextCalls.of(cluster).call(QueueServiceGrpc.getDeleteQueueMethod(), "group: 'workers'");
            cluster.advance(Duration.ofSeconds(4));
            assertEquals(5, queueStart());
        }
    }

    @Test
    void forcedPromotionNamesThePositionsThatWereSetOnTheCopy() {
        source.createShareGroup("workers");
        commit("workers", 5);
        steps.runUntilEqual().process().kill();
        copy.commit("billing", "orders", 0, 8);
        resetQueue(9);

        Command forced = steps.startForcedPromotion();

        assertEquals("", steps.problems(forced));
        String notes = String.join("\n", forced.result().resultNow().notes());
        assertMentions("group billing has committed on the copy, and continues at offset 8 of orders-0", notes);
        assertMentions("workers has been used or reset on the copy, and continues at offset 9 of orders-0", notes);
    }

    @Test
    void forcedPromotionFailsForAQueueThatItCannotRead() {
        source.createShareGroup("workers");
        commit("workers", 5);
        steps.runUntilEqual().process().kill();

        Command forced = steps.startForcedPromotion();
        forced.process().loseResponses(request -> request instanceof DescribeQueueRequest ? 0 : -1);

        assertMentions("not checked for share group workers", steps.problems(forced));
        steps.forcePromotion();
    }

    @Test
    void movedConsumerKeepsTheOffsetsThatItsGroupLosesAtTheSource() {
        append(RESULTS, 1);
        source.commit("billing", RESULTS, 1, Map.of());
        steps.runUntilEqual();
        copy.commit("billing", "orders", 0, 2);
        source.deleteGroup("billing");
        commit("billing", 2);
        cluster.advance(Duration.ofSeconds(3));

        assertEquals("", steps.with("--topics results").promote());
        assertEquals(1, copy.committed("billing", "results", 0));
    }

    @Test
    void promotedTopicWhoseOptionsAreDeniedIsNotChecked() {
        steps.runUntilEqual();
        assertEquals("", steps.with("--topics orders").promote());

        source.deniedOptions().add("orders");

        assertMentions("topic orders", steps.problems(Mirror::plan));
        assertMentions("topic orders", steps.problems(Mirror::verify));
        assertMentions("topic orders", steps.promote());
        assertEquals("", steps.with("--exclude-topics orders").promote());
    }

    @Test
    void groupThatIsGoneMayBeNamedIfItIsAlsoExcluded() {
        steps.runUntilEqual();
        source.deleteGroup("billing");

        assertEquals("", steps.with("--groups billing --exclude-groups billing").promote());
    }

    @Test
    void statusOfOnePromotedTopicShowsThatItWasRecreated() {
        steps.runUntilEqual();
        MirrorSteps orders = steps.with("--topics orders");
        assertEquals("", orders.promote());

        source.createTopic("orders", 1, Map.of());

        cluster.eventually(() -> assertFalse(orders.status().getFirst().isHealthy()));
    }

    @Test
    void groupFollowsTheSourceAgainOnceItIsDeletedOnTheCopy() {
        steps.runUntilEqual();
        copy.commit("billing", "orders", 0, 10);
        commit("billing", 3);
        steps.awaitHealth("MIRROR_INCOMPLETE", "balsa group delete billing");

        var _ = TextCalls.of(cluster).call(GroupServiceGrpc.getDeleteGroupMethod(), "group: 'billing'");

        steps.awaitEqual();
    }

    @Test
    void groupThatIsDeletedOnTheCopyGetsItsOffsetsInTheNextRound() {
        steps.runUntilEqual();
        for (int i = 0; i < 3; i++) {
            cluster.advance(Duration.ofSeconds(2));
            var _ = TextCalls.of(cluster).call(GroupServiceGrpc.getDeleteGroupMethod(), "group: 'billing'");
            cluster.advance(Duration.ofSeconds(2));
            assertTrue(hasOffsets("billing"));
        }
    }

    @Test
    void producersMoveFirstAndTheirConsumerFollows() {
        steps.runUntilEqual();
        source.group("billing").assignedTopics().add("orders");
        assertEquals("", steps.with("--topics orders --exclude-groups billing").promote());
        copy.produce("orders", 0, "own");
        commit("billing", 10);
        source.group("billing").assignedTopics().clear();

        assertMentions("balsa group reset-offsets", steps.promote());
        copy.commit("billing", "orders", 0, 10);
        assertEquals("", steps.promote());
    }

    @Test
    void deletedGroupIsRemovedUnlessTheSourceMayHaveLostIt() {
        List.of("a", "b", "c", "d").forEach(group -> commit(group, 1));
        steps.runUntilEqual();
        source.deleteGroup("a");
        cluster.await("the deletion is copied", () -> !hasOffsets("a"));

        source.deleteTopic("results");
        source.deleteGroup("b");
        steps.awaitHealth("MIRROR_INCOMPLETE", "may have lost data");
        assertTrue(hasOffsets("b"));
    }

    @Test
    void groupsThatVanishTogetherKeepTheirOffsets() {
        commit("other", 1);
        steps.runUntilEqual();

        List.of("billing", "other").forEach(source::deleteGroup);
        cluster.advance(Duration.ofSeconds(5));

        assertTrue(hasOffsets("billing") && hasOffsets("other"));
    }

    @Test
    void retentionDoesNotStopAFirstCopyThatHasBegun() {
        append(ORDERS, 200);
        Command first = steps.run();
        first.process().loseResponses(request -> {
            if (request instanceof ProduceRequest) {
                source.log(ORDERS).setStalled(true);
            }
            return -1;
        });
        cluster.eventually(() -> assertFalse(copy.values("orders", 0).isEmpty()));
        first.process().kill();
        assertTrue(copy.endOffset("orders", 0) < 150);
        source.log(ORDERS).deleteBefore(150);
        source.log(ORDERS).setStalled(false);
        commit("billing", 160);

        steps.runUntilEqual();
    }

    private void append(TopicPartition partition, int count) {
        IntStream.range(0, count).forEach(i -> source.log(partition).append(record(null, "v" + i)));
    }

    private void commit(String group, long offset) {
        source.commit(group, ORDERS, offset, Map.of());
    }

    private void resetQueue(long offset) {
        TextCalls.of(cluster)
                .untilAccepted(
                        QueueServiceGrpc.getResetQueueMethod(), "group: 'workers' topic: 'orders' offset: " + offset);
    }

    private long queueStart() {
        return TextCalls.of(cluster)
                .call(QueueServiceGrpc.getDescribeQueueMethod(), "group: 'workers'")
                .getQueues(0)
                .getPartitions(0)
                .getStartOffset();
    }

    private long committed(String group) {
        return copy.committed(group, "orders", 0);
    }

    private boolean hasOffsets(String group) {
        return TextCalls.of(cluster)
                        .call(OffsetServiceGrpc.getFetchOffsetsMethod(), "group: '" + group + "'")
                        .getOffsetsCount()
                > 0;
    }
}
