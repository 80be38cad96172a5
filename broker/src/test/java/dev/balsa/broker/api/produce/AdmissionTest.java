package dev.balsa.broker.api.produce;

import static dev.balsa.broker.api.produce.AdmissionQueue.MAX_ROUND_COST;
import static dev.balsa.broker.api.produce.AdmissionQueue.MIN_ROUND_COST;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.broker.testing.TestContext;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Every test begins with a full round on the replica's loop, and starts the later rounds itself. */
class AdmissionTest {
    private static final long TIMEOUT_MS = 4_000;

    private final ReplicaFixture world = new ReplicaFixture();
    private final Queue<Runnable> rounds = new ArrayDeque<>();
    private final Admission admission =
            new Admission(List.of(_ -> {}, rounds::add), group -> (int) group.value() % 2, world.clock);
    private final AdmissionQueue queue = admission.queueOf(world.replica.group());
    private final TestContext context = new TestContext();
    private final CallerAdmission caller = new CallerAdmission(admission, context, world.clock);
    private final WritePipeline pipeline = new WritePipeline();
    private final ClientMemory.Shares connection = context.memory().shares();
    private final List<String> started = new ArrayList<>();

    @BeforeEach
    void fillRound() {
        world.group.leadReady(1);
        assertTrue(queue.tryStart(MAX_ROUND_COST, () -> {}));
    }

    @Test
    void writesThatNeverCommitDelayNoOthers() {
        for (int i = 0; i < 2 * MAX_ROUND_COST + 1; i++) {
            var _ = write(Acks.QUORUM);
        }
        assertEquals(0, appended());
        runRound(0);
        assertEquals(MAX_ROUND_COST, appended());
        runRound(0);
        runRound(0);
        assertFalse(caller.isWaiting());

        var _ = write(Acks.QUORUM);
        assertEquals(2 * MAX_ROUND_COST + 2, appended());
        assertTrue(rounds.isEmpty());
    }

    @Test
    void busyLoopDelaysNoOtherLoop() {
        assertFalse(queue.tryStart(1, () -> {}));
        assertTrue(admission.queueOf(new RaftGroupId(2)).tryStart(1, () -> {}));
    }

    @Test
    void roundsShrinkWhileTheDelayIsLongAndThenGrow() {
        flood(connection, "flood", 2_000);
        for (int i = 0; i < 6; i++) {
            runRound(50);
        }
        assertEquals(MIN_ROUND_COST, started.size());
        runRound(1);
        assertTrue(started.size() > MIN_ROUND_COST);
    }

    @Test
    void connectionsTakeTurnsAndSoDoTheirTopics() {
        flood(connection, "flood", 2_000);
        flood(connection, "quiet", 1);
        flood(new ClientMemory.Shares(), "other", 1);
        runRound(0);
        assertEquals(List.of("flood", "other", "quiet", "flood"), started.subList(0, 4));
    }

    @Test
    void expiredWriteFailsBeforeItsTurnAndItsDeadline() {
        flood(connection, "orders", 2_000);
        var outcome = write(Acks.QUORUM);
        runRound(TIMEOUT_MS * 3 / 4);

        Failure failure = assertInstanceOf(ProduceOutcome.Rejected.class, outcome.resultNow())
                .failure();
        assertEquals(ErrorReason.THROTTLED, failure.reason());
        assertTrue(failure.definitelyNotWritten());
        assertTrue(pipeline.isFailed());
        assertEquals(0, appended());
    }

    @Test
    void writesOfALostClientAreDroppedWithoutAGap() {
        var waiting = write(Acks.QUORUM);
        context.cancel();
        runRound(0);
        var later = write(Acks.QUORUM);
        assertEquals(0, appended());
        assertTrue(waiting.isDone() && later.isDone());
    }

    @Test
    void writeWithoutAcksOutlivesItsClient() {
        var _ = write(Acks.NONE);
        context.cancel();
        runRound(0);
        assertEquals(1, appended());
    }

    @Test
    void waitingWriteDoesNotResumeALaterFailure() {
        var _ = write(Acks.QUORUM);
        WriteValidation.rejected(caller, world.replica, WritePath.overBudget(), world.clock.inMs(TIMEOUT_MS))
                .action()
                .accept(pipeline, _ -> {});
        runRound(0);
        assertEquals(1, appended());
        assertTrue(pipeline.isFailed());
    }

    @Test
    void onlyARecentLongWaitSignalsOverload() {
        var _ = write(Acks.QUORUM);
        runRound(50);
        assertFalse(admission.isDelaying());

        assertTrue(queue.tryStart(MAX_ROUND_COST, () -> {}));
        var _ = write(Acks.QUORUM);
        runRound(200);
        assertTrue(admission.isDelaying());
        world.clock.advanceMs(1_000);
        assertFalse(admission.isDelaying());
    }

    private void flood(ClientMemory.Shares from, String topic, int writes) {
        for (int i = 0; i < writes; i++) {
            var key = new WaitingWrites.Key(from, topic, new WritePipeline());
            assertTrue(
                    queue.tryAdd(new WaitingWrites.Write(key, 1, world.clock.inMs(60_000), _ -> started.add(topic))));
        }
    }

    private CompletableFuture<ProduceOutcome> write(Acks acks) {
        CompletableFuture<ProduceOutcome> outcome = new CompletableFuture<>();
        long deadlineNanos = world.clock.inMs(TIMEOUT_MS);
        caller.produce(
                world.replica,
                new ProduceWrite(
                        Batches.plain("a"),
                        acks,
                        0,
                        deadlineNanos,
                        pipeline,
                        /* resume= */ true,
                        null,
                        outcome::complete));
        world.group.run();
        return outcome;
    }

    private void runRound(long delayMs) {
        started.clear();
        world.clock.advanceMs(delayMs);
        rounds.remove().run();
        world.group.run();
    }

    private int appended() {
        return ReplicaFixture.baseOffsets(world.group.entries()).size();
    }

    @Test
    void writeThatArrivesWhileARoundStartsDoesNotOvertakeIt() {
        duringNextRound(() -> {
            assertFalse(queue.tryStart(1, () -> started.add("overtaker")));
            flood(connection, "late", 1);
        });
        flood(connection, "orders", 1);

        runRound(0);
        assertEquals(List.of("orders"), started);
        assertFalse(queue.tryStart(1, () -> {}), "the late write waits, although the round had room");
        runRound(0);
        assertEquals(List.of("late"), started);
        assertTrue(queue.tryStart(1, () -> {}));
    }

    @Test
    void rejectionThatArrivesWhileARoundStartsStaysBehindItsPipeline() {
        duringNextRound(this::reject);
        var _ = write(Acks.QUORUM);

        runRound(0);
        assertEquals(1, appended());
        assertFalse(pipeline.isFailed());
        runRound(0);
        assertTrue(pipeline.isFailed());
        assertFalse(caller.isWaiting());
    }

    @Test
    void rejectionWaitsForNoOtherPipeline() {
        WritePipeline other = new WritePipeline();
        Runnable rejectOther = () -> WriteValidation.rejected(
                        caller, world.replica, WritePath.overBudget(), world.clock.inMs(TIMEOUT_MS))
                .action()
                .accept(other, _ -> started.add("rejected"));
        duringNextRound(rejectOther);
        var _ = write(Acks.QUORUM);
        rejectOther.run();
        world.group.run();
        assertEquals(List.of("rejected"), started);

        runRound(0);
        assertEquals(List.of("rejected"), started);
        assertFalse(caller.isWaiting());
    }

    @Test
    void writeThatJustMissesARoundStartsInTheNext() {
        MonotonicClock startsTheRound = () -> {
            rounds.remove().run();
            return world.clock.nanos();
        };
        CallerAdmission late = new CallerAdmission(admission, context, startsTheRound);
        late.produce(
                world.replica,
                new ProduceWrite(
                        Batches.plain("a"),
                        Acks.QUORUM,
                        0,
                        world.clock.inMs(TIMEOUT_MS),
                        pipeline,
                        /* resume= */ true,
                        null,
                        _ -> {}));
        world.group.run();
        assertEquals(1, appended());
        assertFalse(late.isWaiting());
        assertEquals(0, queue.size());
    }

    @Test
    void roundEndsOnceWithTheWriteThatFillsIt() {
        runRound(0);
        assertTrue(queue.tryStart(MAX_ROUND_COST - 1, () -> {}));
        assertEquals(0, rounds.size());
        assertTrue(queue.tryStart(1, () -> {}));
        assertFalse(queue.tryStart(1, () -> {}));
        assertEquals(1, rounds.size());

        flood(connection, "orders", MAX_ROUND_COST);
        runRound(0);
        assertEquals(1, rounds.size(), "a round that waiting writes fill exactly also ends");
    }

    @Test
    void roundHalvesOnlyAboveTenMilliseconds() {
        flood(connection, "flood", 2_000);
        runRound(10);
        assertEquals(MAX_ROUND_COST, started.size());
        runRound(11);
        assertEquals(MAX_ROUND_COST / 2, started.size());
    }

    @Test
    void batchCostsAUnitForEach64KiB() {
        assertEquals(
                List.of(1, 2, 17),
                Stream.of((64 << 10) - 1, 64 << 10, 1 << 20)
                        .map(AdmissionQueue::cost)
                        .toList());
    }

    @Test
    void turnTakesSixteenUnitsOfAPipeline() {
        var key = new WaitingWrites.Key(connection, "bulk", pipeline);
        for (int i = 0; i < 20; i++) {
            queue.tryAdd(new WaitingWrites.Write(key, 1, world.clock.inMs(60_000), _ -> started.add("bulk")));
        }
        flood(connection, "quiet", 1);
        runRound(0);
        assertEquals(16, started.indexOf("quiet"));
    }

    @Test
    void expiredWritesAreSoughtEveryHundredMilliseconds() {
        flood(connection, "flood", 2_000);
        queue.tryAdd(new WaitingWrites.Write(
                new WaitingWrites.Key(connection, "flood", pipeline),
                1,
                world.clock.nanos(),
                isExpired -> started.add("expired " + isExpired)));
        runRound(99);
        assertFalse(started.contains("expired true"));
        runRound(1);
        assertEquals("expired true", started.getFirst());
        assertEquals(2_000 - MAX_ROUND_COST / 2 - (started.size() - 1), queue.size());
    }

    @Test
    void writeIsAdmittedUntilThreeQuartersOfItsTimeout() {
        var _ = write(Acks.QUORUM);
        runRound(TIMEOUT_MS * 3 / 4 - 1);
        assertEquals(1, appended());
    }

    @Test
    void callerLearnsWhenItsLastWriteHasLeft() {
        List<Integer> waitingThen = new ArrayList<>();
        caller.onAdmitted(() -> waitingThen.add(caller.isWaiting() ? 1 : 0));
        var _ = write(Acks.QUORUM);
        var _ = write(Acks.QUORUM);
        assertEquals(List.of(2.0), values(Metric.ADMISSION_WAITING_BATCHES));

        runRound(100);
        assertEquals(List.of(0), waitingThen);
        assertEquals(List.of(2.0, 0.0, 0.0), values(Metric.ADMISSION_DELAYED_BATCHES));
        assertEquals(List.of(0.2), values(Metric.ADMISSION_WAIT_SECONDS));
        assertTrue(admission.isDelaying());
    }

    private List<Double> values(Metric metric) {
        Samples samples = new Samples();
        admission.collect(samples);
        return samples.get(metric).stream().map(Samples.Sample::value).toList();
    }

    /** Runs the action after the next round has taken its writes, and before it starts those queued from now on. */
    private void duringNextRound(Runnable action) {
        var key = new WaitingWrites.Key(new ClientMemory.Shares(), "first", new WritePipeline());
        assertTrue(queue.tryAdd(new WaitingWrites.Write(key, 1, world.clock.inMs(60_000), _ -> action.run())));
    }

    private void reject() {
        WriteValidation.rejected(caller, world.replica, WritePath.overBudget(), world.clock.inMs(TIMEOUT_MS))
                .action()
                .accept(pipeline, _ -> {});
    }
}
