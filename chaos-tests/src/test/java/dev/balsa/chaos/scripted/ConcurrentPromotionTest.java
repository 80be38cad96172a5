package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.scripted.MirrorSteps.assertMentions;
import static dev.balsa.chaos.workload.ModelLog.record;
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
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests {@code verify} and {@code promote} on a topic that another command promotes, and that clients then use. */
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
    void differenceInAPromotedTopicIsReportedWithoutAdviceToDeleteIt() {
        try (var steps = mirrored(Map.of())) {
            ModelLog log = steps.source().log(ORDERS);
            log.elect(1);
            log.append(record("a", "other"));
            log.skip(1);
            log.append(record("c", "c"));
            steps.forcePromotion();

            String problems = steps.problems(Mirror::verify);
            assertMentions("the records at offset 1 differ; keep the topic", problems);
            assertFalse(problems.contains("delete"), problems);
        }
    }

    @Test
    void keyThatAPromotedCompactedTopicLacksIsNoted() {
        try (var steps = mirrored(Map.of("cleanup.policy", "compact"))) {
            ModelLog log = steps.source().log(ORDERS);
            log.elect(2);
            log.append(record("missing", "missing"));
            log.append(record("c", "c"));
            steps.forcePromotion();

            Command verify = steps.start(Mirror::verify);
            assertEquals("", steps.problems(verify));
            assertMentions(
                    "orders-0: keys whose last mirrored record only one side has: 1",
                    String.join("\n", verify.result().resultNow().notes()));
        }
    }

    private static void overtakeAtEachRequest(Function<Mirror, Findings> command) {
        int request = 1;
        while (overtakeAt(request, command)) {
            request++;
        }
        assertTrue(request > 10, "the command ended before request " + request);
    }

    /** Returns false if the command sends fewer requests. */
    private static boolean overtakeAt(int request, Function<Mirror, Findings> command) {
        try (var steps = mirrored(Map.of())) {
            Command overtaken = steps.start(command);
            var requests = new AtomicInteger();
            overtaken.process().loseResponses(_ -> {
                if (requests.incrementAndGet() == request) {
                    overtaken.process().pause(1_000);
                }
                return -1;
            });
            steps.cluster()
                    .await(
                            "the command pauses or exits",
                            () -> requests.get() >= request
                                    || overtaken.result().isDone());
            if (requests.get() < request) {
                return false;
            }
            steps.forcePromotion();
            steps.cluster().via(1).produce("orders", 0, "own");
            steps.cluster().via(1).commit("readers", "orders", 0, 5);

            assertEquals("", steps.problems(overtaken), "overtaken at request " + request);
            assertEquals(5, steps.cluster().via(1).committed("readers", "orders", 0));
            return true;
        }
    }

    /** Copies the offsets 0, 1 and 3 and a group's position, and stops the mirror. */
    private static MirrorSteps mirrored(Map<String, String> options) {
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
        var steps = new MirrorSteps(cluster, source);
        steps.runUntilEqual().process().kill();
        return steps;
    }
}
