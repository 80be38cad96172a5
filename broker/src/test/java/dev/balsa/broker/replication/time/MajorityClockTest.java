package dev.balsa.broker.replication.time;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class MajorityClockTest {
    private static final long HOUR_MS = TimeUnit.HOURS.toMillis(1);
    private static final long WEEK_MS = TimeUnit.DAYS.toMillis(7);
    private static final long YEAR_MS = 365L * 24 * 3_600_000;
    private static final long GRACE_MS = HOUR_MS;

    private final List<Node> nodes = new ArrayList<>();
    private long trueMs = 1_700_000_000_000L;

    @BeforeAll
    static void silenceWarnings() {
        ((Logger) LoggerFactory.getLogger(MajorityClock.class)).setLevel(Level.ERROR);
    }

    @AfterAll
    static void restoreWarnings() {
        ((Logger) LoggerFactory.getLogger(MajorityClock.class)).setLevel(null);
    }

    private final class Node {
        final int id = nodes.size();
        long errorMs;
        long monotonicOriginMs;
        boolean isUp;
        OptionalLong savedMs = OptionalLong.empty();
        MajorityClock clock;

        void start() {
            isUp = true;
            monotonicOriginMs = trueMs + 977L * id;
            clock = new MajorityClock(
                    id,
                    () -> Instant.ofEpochMilli(trueMs + errorMs),
                    () -> TimeUnit.MILLISECONDS.toNanos(trueMs - monotonicOriginMs),
                    savedMs,
                    GRACE_MS);
        }

        void stop() {
            isUp = false;
            long reachedMs = clock.now().reachedMs();
            savedMs = reachedMs > 0 ? OptionalLong.of(reachedMs) : savedMs;
        }

        ClusterTime now() {
            return clock.now();
        }
    }

    private void start(long... errorsMs) {
        for (long errorMs : errorsMs) {
            Node node = new Node();
            nodes.add(node);
            node.errorMs = errorMs;
            node.start();
        }
        passMs(0);
    }

    /** Lets time pass, and then lets all running nodes exchange their clocks. */
    private void passMs(long ms) {
        trueMs += ms;
        Set<Integer> ids = nodes.stream().map(node -> node.id).collect(Collectors.toSet());
        for (Node node : running()) {
            for (Node peer : running()) {
                if (peer != node) {
                    node.clock.addSample(
                            peer.id, node.clock.monotonicMs(), peer.clock.systemMs(), peer.clock.agreedMs());
                }
            }
            node.clock.update(ids);
        }
    }

    private List<Node> running() {
        return nodes.stream().filter(node -> node.isUp).toList();
    }

    private void assertKnowsTheTime(Node node) {
        ClusterTime time = node.now();
        assertEquals(List.of(trueMs, trueMs, trueMs), List.of(time.estimateMs(), time.stampMs(), time.reachedMs()));
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR_MS, -YEAR_MS, 20_000, -20_000})
    void oneWrongClockIsReportedAndIgnored(long errorMs) {
        start(errorMs, 0, 0);
        nodes.forEach(this::assertKnowsTheTime);
        assertEquals(errorMs, nodes.get(0).clock.status().skewMs());
        assertTrue(nodes.get(0).clock.status().isSkewed());
        assertFalse(nodes.get(1).clock.status().isSkewed());

        nodes.get(0).errorMs = 0;
        nodes.get(1).errorMs = errorMs;
        nodes.get(2).stop();
        passMs(2 * GRACE_MS);
        passMs(2 * GRACE_MS);
        running().forEach(this::assertKnowsTheTime);
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR_MS, -YEAR_MS})
    void wrongNodeThatMeetsOnlyOnePeerLearnsTheTimeFromIt(long errorMs) {
        start(0, 0, 0);
        nodes.get(0).stop();
        nodes.get(2).stop();
        passMs(60_000);
        nodes.get(0).errorMs = errorMs;
        nodes.get(0).start();
        passMs(0);
        assertKnowsTheTime(nodes.get(0));
    }

    @Test
    void twoClocksThatNeverAgreedStampLateAndExpireEarly() {
        start(0, YEAR_MS);
        passMs(2 * GRACE_MS);
        ClusterTime time = nodes.get(0).now();
        assertEquals(trueMs + YEAR_MS, time.stampMs());
        assertEquals(trueMs, time.expiryMs(1_000));
    }

    @Test
    void pauseDoesNotMakeAnUnconfirmedTimeSteady() {
        start(0, YEAR_MS);
        trueMs += 60_000;
        assertEquals(trueMs, nodes.get(0).now().expiryMs(1_000));
    }

    @Test
    void dataOfARestartedNodeDoesNotExpireByTheTimeBeforeACorrection() {
        start(YEAR_MS, YEAR_MS, YEAR_MS);
        passMs(2 * WEEK_MS);
        nodes.forEach(node -> node.errorMs = 0);
        passMs(0);
        nodes.get(0).stop();
        nodes.get(0).start();
        passMs(60_000);
        assertEquals(trueMs, nodes.get(0).now().stampMs());
        assertEquals(trueMs, nodes.get(1).now().expiryMs(WEEK_MS));
        assertEquals(trueMs, nodes.get(1).now().expiryMs(1_000));
    }

    @Test
    void expiryIsPausedUntilAMajorityHasReportedItsClocks() {
        nodes.add(new Node());
        nodes.add(new Node());
        start(0);
        Node node = nodes.getLast();
        passMs(WEEK_MS);
        assertEquals(0, node.now().expiryMs(1_000));
        assertTrue(node.clock.isExpiryPaused());

        nodes.getFirst().start();
        passMs(0);
        assertKnowsTheTime(node);
        assertFalse(node.clock.isExpiryPaused());
    }

    @Test
    void shortRetentionContinuesOnASingleNodeAfterAJumpBack() {
        start(YEAR_MS);
        Node node = nodes.getFirst();
        node.errorMs = 0;
        passMs(60_000);
        assertEquals(trueMs + YEAR_MS, node.now().stampMs());
        assertEquals(node.now().stampMs(), node.now().expiryMs(1_000));
    }

    @Test
    void isolatedNodeContinuesOnItsMonotonicClock() {
        start(0, 0, 0);
        nodes.get(1).stop();
        nodes.get(2).stop();
        nodes.get(0).errorMs = YEAR_MS;
        passMs(WEEK_MS);
        assertKnowsTheTime(nodes.get(0));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void expiryFollowsAJumpOfAllClocksAfterTheGracePeriod(int size) {
        start(new long[size]);
        nodes.forEach(node -> node.errorMs = YEAR_MS);
        passMs(0);
        passMs(GRACE_MS - 1);
        Node node = nodes.getFirst();
        assertEquals(new MajorityClock.Status(0, YEAR_MS, 1), node.clock.status());
        assertEquals(trueMs + YEAR_MS, node.now().stampMs());
        assertEquals(trueMs, node.now().expiryMs(WEEK_MS));
        assertEquals(trueMs + YEAR_MS, node.now().expiryMs(GRACE_MS - 1), "that age has passed since the jump");

        passMs(1);
        assertEquals(trueMs + YEAR_MS, node.now().expiryMs(WEEK_MS));
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR_MS, -YEAR_MS})
    void singleNodeDoubtsAClockThatIsWrongAtBoot(long errorMs) {
        start(0);
        Node node = nodes.getFirst();
        node.stop();
        node.errorMs = errorMs;
        node.start();
        passMs(0);
        passMs(GRACE_MS / 2);
        assertTrue(node.now().expiryMs(WEEK_MS) <= trueMs);
        assertTrue(node.now().stampMs() >= trueMs);

        node.errorMs = 0;
        passMs(0);
        assertKnowsTheTime(node);
    }

    @Test
    void nodeThatWasDownForLongAdoptsTheTimeOfItsPeersAtOnce() {
        start(0, 0, 0);
        nodes.getFirst().stop();
        passMs(WEEK_MS);
        nodes.getFirst().start();
        passMs(0);
        assertKnowsTheTime(nodes.getFirst());
    }

    @Test
    void newNodeDoubtsAJumpThatItsPeersDoubt() {
        start(0, 0, 0);
        nodes.forEach(node -> node.errorMs = YEAR_MS);
        passMs(0);
        start(YEAR_MS);
        assertEquals(trueMs, nodes.getLast().now().expiryMs(WEEK_MS));
    }

    @Test
    void minorityOfWrongClocksNeverExpiresEarlyOrStampsInThePast() {
        long[] errorsMs = {0, YEAR_MS, -YEAR_MS, 30_000, -30_000, 2 * HOUR_MS};
        for (long seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            nodes.clear();
            start(new long[3 + random.nextInt(3)]);
            for (int step = 0; step < 60; step++) {
                Node node = nodes.get(random.nextInt(nodes.size()));
                if (random.nextBoolean()) {
                    nodes.get(random.nextInt((nodes.size() - 1) / 2)).errorMs =
                            errorsMs[random.nextInt(errorsMs.length)];
                } else if (node.isUp) {
                    node.stop();
                } else {
                    node.start();
                }
                passMs(random.nextBoolean() ? 100 : random.nextLong(2 * GRACE_MS));
                for (Node one : running()) {
                    String where = "seed " + seed + ", step " + step + ", node " + one.id;
                    assertTrue(one.now().expiryMs(random.nextLong(HOUR_MS)) <= trueMs, where);
                    assertTrue(running().size() <= nodes.size() / 2 || one.now().stampMs() >= trueMs, where);
                }
            }
        }
    }
}
