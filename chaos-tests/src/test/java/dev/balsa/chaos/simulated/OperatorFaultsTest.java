package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.plan.OperatorPlan;
import dev.balsa.chaos.plan.OperatorScript;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.chaos.plan.Target;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Operator faults and crashes during bootstrap in the whole-cluster simulator. */
@Tag("full")
class OperatorFaultsTest {
    private static final SimulatedOptions OPTIONS =
            SimulatedOptions.only(Feature.OPERATOR_FAULTS, Feature.GROUPS, Feature.TOPIC_CHURN);

    static List<FaultKind> kinds() {
        return OperatorScript.KINDS;
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void onlyARollbackWithoutAWitnessLosesRecords(FaultKind kind) {
        SimulatedResult result =
                SimulatedRun.run(1, with(new PlannedFault(1, 0, 2_000, Fault.of(kind), new Target.Leader("orders-0"))));
        assertTrue(result.passed(), result::toString);
        assertEquals(
                kind == FaultKind.RESTORE_WITHOUT_WITNESS, result.checkResult().reportedLosses() > 0, result::toString);
    }

    /** The planned time decides whether the survivor is down or cut off. The lag outlasts a timeout of the sender. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void recoveryFromALaggingSurvivorLosesRecords(int atMs) {
        Fault wipe = Fault.of(FaultKind.WIPE_WHILE_LAGGING);
        SimulatedResult result = SimulatedRun.run(
                1,
                OPTIONS.withBrokers(3)
                        .withPlan(new Plan(
                                0, 9_000, List.of(new PlannedFault(1, atMs, 8_000, wipe, new Target.Broker(1))))));
        assertTrue(result.passed(), result::toString);
        assertTrue(result.coverage().get(Allowance.LOST_IN_RECOVERY) > 0, result::toString);
    }

    @Test
    void fiveBrokersRecoverFromARollbackWithoutAWitness() {
        Fault restore = Fault.of(FaultKind.RESTORE_WITHOUT_WITNESS);
        SimulatedResult result = SimulatedRun.run(
                1,
                with(new PlannedFault(1, 0, 2_000, restore, new Target.Leader("orders-0")))
                        .withBrokers(5));
        assertTrue(result.passed(), result::toString);
    }

    @Test
    void everyDiskIsWipedInTurnGatedOnlyByHealth() {
        PlannedFault[] wipes = IntStream.rangeClosed(1, 3)
                .mapToObj(id -> new PlannedFault(id, 0, 0, Fault.of(FaultKind.WIPE_DISK), new Target.Broker(id)))
                .toArray(PlannedFault[]::new);
        SimulatedResult result = SimulatedRun.run(2, with(wipes));
        assertTrue(result.passed(), result::toString);
    }

    /** Broker 1 creates the cluster; broker 2 joins it. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void bootstrapSurvivesACrashAtEveryDiskOperation(int broker) {
        long steps = SimulatedRun.bootstrap(0, with());
        System.out.println("bootstrap takes " + steps + " disk operations");
        assertTrue(
                steps > 0 && steps <= OperatorPlan.BOOTSTRAP_STEPS,
                "BOOTSTRAP_STEPS must cover " + steps + " operations");
        IntStream.rangeClosed(1, (int) steps).parallel().forEach(step -> {
            PlannedFault crash =
                    new PlannedFault(1, 0, 0, Fault.of(FaultKind.BOOTSTRAP_CRASH, step), new Target.Broker(broker));
            assertDoesNotThrow(() -> SimulatedRun.bootstrap(step, with(crash)), "seed and step " + step);
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void generatedPlanPassesAndIsDeterministic(long seed) {
        SimulatedResult result = SimulatedRun.run(seed, OPTIONS);
        assertTrue(result.passed(), result::toString);
        assertEquals(result.traceHash(), SimulatedRun.run(seed, OPTIONS).traceHash());
    }

    private static SimulatedOptions with(PlannedFault... faults) {
        return OPTIONS.withBrokers(3).withPlan(new Plan(0, 4_000, List.of(faults)));
    }
}
