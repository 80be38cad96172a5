package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.scripted.MirrorSteps.assertMentions;
import static dev.balsa.chaos.workload.ModelLog.record;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.chaos.workload.MirrorCommands.Command;
import dev.balsa.chaos.workload.ModelCluster;
import dev.balsa.chaos.workload.ModelLog;
import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Findings;
import dev.balsa.mirror.Mirror;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests the commands of the mirror on a topic that another command promotes, and that clients then use. */
class ConcurrentPromotionTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @Test
    void verificationSucceedsWhereverItIsOvertaken() {
        overtakeAtEachRequest(Mirror::verify);
    }

    @Test
    void promotionSucceedsWhereverItIsOvertaken() {
        overtakeAtEachRequest(mirror -> mirror.promote(true));
    }

    @Test
    void startingMirrorContinuesWithOtherTopicsWhereverItIsOvertaken() {
        for (int request = 1; request <= 4; request++) {
            try (var steps = unmirrored(Map.of())) {
                Command overtaken = steps.run();
                assertTrue(pauseAt(request, 20_000, steps, overtaken));
                steps.runUntilEqual().process().kill();
                steps.forcePromotion();

                steps.source().createTopic("later", 1, Map.of());
                steps.cluster()
                        .await(
                                "the mirror copies the new topic or exits",
                                () -> steps.cluster().broker(1).image().topic("later") != null
                                        || overtaken.result().isDone());

                assertFalse(overtaken.result().isDone(), () -> steps.problems(overtaken));
            }
        }
    }

    @Test
    void differenceInAPromotedTopicIsReportedWithoutAdviceToDeleteIt() {
        try (var steps = mirrored(Map.of())) {
            replaceRecord(steps);
            steps.forcePromotion();

            String problems = steps.problems(Mirror::verify);
            assertMentions("the records at offset 1 differ; keep the topic", problems);
            assertFalse(problems.contains("delete"), problems);
        }
    }

    @Test
    void overtakenPromotionStillReportsADifference() {
        assertReportsDifferenceWhereverOvertaken(mirror -> mirror.promote(true));
        assertReportsDifferenceWhereverOvertaken(mirror -> mirror.promote(false));
    }

    private static void assertReportsDifferenceWhereverOvertaken(Function<Mirror, Findings> promotion) {
        var failures = new AtomicInteger();
        interruptAtEachRequest(
                promotion, ConcurrentPromotionTest::replaceRecord, MirrorSteps::forcePromotion, (steps, command) -> {
                    failures.incrementAndGet();
                    assertMentions("the records at offset 1 differ", steps.problems(command));
                });
        assertTrue(failures.get() > 1, "only " + failures + " commands have failed");
    }

    @Test
    void differenceIsReportedIfTheCheckForAPromotionFails() {
        var warnings = new AtomicInteger();
        interruptAtEachRequest(
                Mirror::verify,
                ConcurrentPromotionTest::replaceRecord,
                steps -> List.of(1, 2, 3).forEach(steps.cluster()::kill),
                (steps, command) -> {
                    String problems = steps.problems(command);
                    if (problems.contains("the records at offset 1 differ")
                            && problems.contains("repeat this command before you delete a topic")) {
                        warnings.incrementAndGet();
                    }
                });
        assertTrue(warnings.get() > 0, "no command has reported the difference with a warning");
    }

    @Test
    void deletionAtTheSourceNeverLeadsToAdviceToDeleteAPromotedTopic() {
        var deletions = new AtomicInteger();
        interruptAtEachRequest(
                Mirror::verify,
                steps -> {
                    replaceRecord(steps);
                    steps.forcePromotion();
                },
                steps -> steps.source().deleteTopic("orders"),
                (steps, command) -> {
                    String problems = steps.problems(command);
                    assertFalse(problems.contains("delete the copy"), problems);
                    deletions.addAndGet(problems.contains("deleted at the source") ? 1 : 0);
                });
        assertTrue(deletions.get() > 0, "no command has noticed the deletion");
    }

    @Test
    void tailThatOnlyThePromotedCopyHasIsADifference() {
        try (var steps = mirrored(Map.of())) {
            steps.source().log(ORDERS).elect(2);
            steps.forcePromotion();

            assertMentions("orders-0: the source has lost offsets 2 to 3", steps.problems(Mirror::verify));
        }
    }

    @Test
    void keyThatAPromotedCompactedTopicLacksIsNotChecked() {
        try (var steps = mirrored(Map.of("cleanup.policy", "compact"))) {
            ModelLog log = steps.source().log(ORDERS);
            log.elect(2);
            log.append(record("missing", "missing"));
            log.append(record("c", "c"));
            steps.forcePromotion();

            assertMentions(
                    "orders-0: keys whose last mirrored record only one side has: 1", steps.problems(Mirror::verify));
        }
    }

    private static void overtakeAtEachRequest(Function<Mirror, Findings> command) {
        interruptAtEachRequest(
                command,
                _ -> {},
                steps -> {
                    steps.forcePromotion();
                    steps.cluster().via(1).produce("orders", 0, "own");
                    steps.cluster().via(1).commit("readers", "orders", 0, 5);
                },
                (steps, overtaken) -> {
                    assertEquals("", steps.problems(overtaken));
                    assertEquals(5, steps.cluster().via(1).committed("readers", "orders", 0));
                });
    }

    /** Runs the command once for each of its requests, on a new cluster, and pauses it there for the interruption. */
    private static void interruptAtEachRequest(
            Function<Mirror, Findings> command,
            Consumer<MirrorSteps> setUp,
            Consumer<MirrorSteps> interruption,
            BiConsumer<MirrorSteps, Command> check) {
        for (int request = 1; ; request++) {
            try (var steps = mirrored(Map.of())) {
                setUp.accept(steps);
                Command started = steps.start(command);
                if (!pauseAt(request, 1_000, steps, started)) {
                    assertTrue(request > 5, "the command ended before request " + request);
                    return;
                }
                interruption.accept(steps);
                assertAll("interrupted at request " + request, () -> check.accept(steps, started));
            }
        }
    }

    /** Returns false if the command sends fewer requests. */
    private static boolean pauseAt(int request, long pauseMs, MirrorSteps steps, Command command) {
        var requests = new AtomicInteger();
        command.process().loseResponses(_ -> {
            if (requests.incrementAndGet() == request) {
                command.process().pause(pauseMs);
            }
            return -1;
        });
        steps.cluster()
                .await(
                        "the command pauses or exits",
                        () -> requests.get() >= request || command.result().isDone());
        return requests.get() >= request;
    }

    /** Gives the source another record at offset 1, and the same end. */
    private static void replaceRecord(MirrorSteps steps) {
        ModelLog log = steps.source().log(ORDERS);
        log.elect(1);
        log.append(record("a", "other"));
        log.skip(1);
        log.append(record("c", "c"));
    }

    /** Copies the offsets 0, 1 and 3 and a group's position, and stops the mirror. */
    private static MirrorSteps mirrored(Map<String, String> options) {
        MirrorSteps steps = unmirrored(options);
        steps.runUntilEqual().process().kill();
        return steps;
    }

    private static MirrorSteps unmirrored(Map<String, String> options) {
        var cluster = new ScriptedCluster(3, 3)
                .option("offsets.topic.num.partitions", "1")
                .startAll();
        var source = new ModelCluster(() -> cluster.elapsed().toMillis());
        source.createTopic("orders", 1, options);
        ModelLog log = source.log(ORDERS);
        log.append(record("a", "a"));
        log.append(record("b", "b"));
        log.skip(1);
        log.append(record("c", "c"));
        source.commit("readers", ORDERS, 2, Map.of());
        return new MirrorSteps(cluster, source);
    }
}
