package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.check.Verdict;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.chaos.plan.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that cluster simulation is deterministic, passes with working disks, and detects disks that skip fsync. */
@Tag("full")
class SimulatedRunTest {
    private static final SimulatedOptions SHORT =
            SimulatedOptions.only(Feature.PRODUCE, Feature.GROUPS, Feature.CLASSIC_GROUPS, Feature.TOPIC_CHURN);
    private static final SimulatedOptions TRANSACTIONS =
            SimulatedOptions.only(Feature.TRANSACTIONS, Feature.MOVES, Feature.HIGH_RATE);
    private static final int MAX_LYING_RUNS = 60;

    @Test
    void sameSeedIsDeterministicAndPasses(@TempDir Path directory) throws IOException {
        SimulatedResult first = passing(3, SHORT.withBrokers(3));
        SimulatedResult second = passing(3, SHORT.withBrokers(3));
        assertEquals(first.traceHash(), second.traceHash());
        assertEquals(first.events(), second.events());
        Path one = directory.resolve("first.jsonl");
        Path other = directory.resolve("second.jsonl");
        HistoryFile.write(one, first.history());
        HistoryFile.write(other, second.history());
        assertEquals(-1, Files.mismatch(one, other));
    }

    @Test
    void differentSeedsDifferAndPass() {
        SimulatedResult three = passing(4, SHORT.withBrokers(3));
        SimulatedResult five = passing(5, SHORT.withBrokers(5));
        assertEquals(5, five.brokers());
        assertNotEquals(three.traceHash(), five.traceHash());
    }

    @Test
    void drawnFeaturesAreDeterministicAndPass() {
        assertEquals(
                passing(22, SimulatedOptions.DEFAULT).traceHash(),
                passing(22, SimulatedOptions.DEFAULT).traceHash());
    }

    @Test
    void fastMixIsDeterministicAndPasses() {
        for (long seed = 1; seed <= 20; seed++) {
            assertEquals(
                    passing(seed, SimulatedOptions.FAST).traceHash(),
                    passing(seed, SimulatedOptions.FAST).traceHash());
        }
    }

    @Test
    void followersUseDirectIo() {
        long bytes = 0;
        for (long seed = 1; seed <= 20 && bytes == 0; seed++) {
            bytes = passing(seed, SimulatedOptions.FAST).coverage().get(Coverage.Event.DIRECT_IO_BYTES);
        }
        assertTrue(bytes > 0);
    }

    @Test
    void overloadIsDeterministicAndPasses() {
        SimulatedOptions options = SimulatedOptions.only(Feature.OVERLOAD, Feature.WORKER_PAUSES);
        assertEquals(passing(1, options).traceHash(), passing(1, options).traceHash());
    }

    /** In some seeds, a later write cancels every copy. */
    @Test
    void randomMixFinishesSegmentCopies() {
        int copyingSeeds = 0;
        for (long seed = 1; seed <= 30 && copyingSeeds < 3; seed++) {
            if (Feature.draw(seed).contains(Feature.SEGMENT_COPIES)) {
                SimulatedResult result = passing(seed, SimulatedOptions.DEFAULT);
                System.out.println(result);
                copyingSeeds += result.copiedBytes() > 0 ? 1 : 0;
            }
        }
        assertEquals(3, copyingSeeds);
    }

    @Test
    void transactionsAreDeterministicAndChecked() {
        SimulatedOptions options = TRANSACTIONS.withBrokers(3);
        SimulatedResult result = passing(1, options);
        assertEquals(result.traceHash(), passing(1, options).traceHash());
        Set<Anomaly> checked = EnumSet.noneOf(Anomaly.class);
        result.checkResult().verdicts().stream()
                .filter(Verdict.Absent.class::isInstance)
                .forEach(verdict -> checked.add(verdict.anomaly()));
        assertTrue(
                checked.containsAll(EnumSet.range(Anomaly.TORN_TRANSACTION, Anomaly.HANGING_TRANSACTION)),
                checked::toString);
    }

    @Test
    void transactionsPassWhileReplicasMove() {
        passing(2, TRANSACTIONS.withBrokers(5));
    }

    @Test
    void mostlyIdlePartitionsPass() {
        passing(1, SimulatedOptions.only(Feature.IDLE));
        passing(2, SimulatedOptions.only(Feature.IDLE).withBrokers(5));
    }

    /** The pause defers the start of the process, and may end just as the first background work is due. */
    @Test
    void brokerRestartsWhileItIsPaused() {
        for (long delayMs = 8; delayMs <= 12; delayMs++) {
            List<PlannedFault> faults = List.of(
                    new PlannedFault(1, 100, 400, Fault.of(FaultKind.KILL), new Target.Broker(1)),
                    new PlannedFault(2, 300, 200 + delayMs, Fault.of(FaultKind.PAUSE), new Target.Broker(1)));
            passing(1, SimulatedOptions.only(Feature.PRODUCE).withBrokers(3).withPlan(new Plan(1, 3_000, faults)));
        }
    }

    private static SimulatedResult passing(long seed, SimulatedOptions options) {
        SimulatedResult result = SimulatedRun.run(seed, options);
        assertTrue(result.passed(), result::toString);
        return result;
    }

    /**
     * Negative control: records acknowledged without a real fsync are lost in a power cut. The fault is brief, because
     * after a longer one most brokers detect the loss themselves and fail to start.
     */
    @Test
    void detectsDataLossWhenFsyncIsSkipped() {
        List<PlannedFault> faults = List.of(
                new PlannedFault(1, 496, 0, Fault.of(FaultKind.LYING_SYNC), new Target.All()),
                new PlannedFault(2, 500, 500, Fault.of(FaultKind.POWER_CUT), new Target.All()));
        Set<Anomaly> found = EnumSet.noneOf(Anomaly.class);
        for (long seed = 1; seed <= MAX_LYING_RUNS && !found.contains(Anomaly.LOST_WRITE); seed++) {
            SimulatedResult result = SimulatedRun.run(
                    seed,
                    SimulatedOptions.only(Feature.PRODUCE, Feature.HIGH_RATE)
                            .withBrokers(3)
                            .withPlan(new Plan(seed, 1_000, faults)));
            System.out.println("seed " + seed + " with lying disks: "
                    + result.checkResult().found().size() + " anomalies");
            result.checkResult().found().forEach(verdict -> found.add(verdict.anomaly()));
        }
        assertTrue(found.contains(Anomaly.LOST_WRITE), found::toString);
    }
}
