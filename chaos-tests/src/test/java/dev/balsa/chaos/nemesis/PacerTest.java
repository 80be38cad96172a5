package dev.balsa.chaos.nemesis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanOptions;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.chaos.run.Scenario;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;

class PacerTest {
    private static final long STEP_MS = 10;

    private final List<String> progress = new ArrayList<>();
    private long nowMs;
    private long startingFromMs;
    private long startingUntilMs;

    @Test
    void aClusterThatKeepsUpGetsThePlannedTimesAndOverlaps() throws Exception {
        Plan plan = plan(
                "1000ms for 4000ms pause broker(1)", "2000ms for 500ms kill broker(2)", "7000ms for 0ms reset all");

        assertEquals(List.of(1_000L, 2_000L, 7_000L), run(plan, PlannedFault::durationMs));
        assertEquals(plan.durationMs(), nowMs);
        assertEquals(List.of(), progress);
    }

    @Test
    void aSlowFaultDelaysTheRestOfThePlanAndKeepsItsGaps() throws Exception {
        Plan plan = plan("0ms for 1000ms restart all", "3000ms for 100ms kill all", "5000ms for 100ms kill all");

        assertEquals(
                List.of(0L, 22_000L, 24_000L),
                run(plan, fault -> fault.id() == 1 ? 20_000 + STEP_MS : fault.durationMs()));
        assertEquals(List.of("the plan waits at 1 s until fault 1 (restart) is over"), progress);
    }

    @Test
    void restartsWaitForARollingRestartEvenWithinItsPlannedDuration() throws Exception {
        Plan plan = plan(
                "0ms for 4000ms rolling-restart all",
                "1000ms for 500ms pause broker(1)",
                "2000ms for 4000ms rolling-restart all",
                "3000ms for 500ms restart broker(1)");

        assertEquals(
                List.of(0L, 1_000L, 30_000L, 60_000L),
                run(plan, fault -> fault.fault().kind() == FaultKind.ROLLING_RESTART ? 30_000 : fault.durationMs()));
    }

    @Test
    void onlyTheBeginningOfASlowStartCanMeetAFault() throws Exception {
        startingFromMs = 1_000;
        startingUntilMs = 40_000;
        Plan plan = plan("1500ms for 0ms reset all", "5000ms for 0ms reset all");

        List<Long> beginsMs = run(plan, PlannedFault::durationMs);

        assertEquals(1_500, beginsMs.getFirst());
        assertEquals(43_000, beginsMs.getLast(), 2 * STEP_MS);
        assertEquals(List.of("the plan waits at 1 s until broker 2 has started"), progress);
    }

    @Test
    void anExclusiveFaultRunsAloneAndOneDiskIsLostAtATime() throws Exception {
        Plan plan = plan(
                "0ms for 3000ms wipe-disk broker(1)",
                "1000ms for 3000ms bit-flip(1) broker(2)",
                "2000ms for 3000ms restore-old-disk broker(3)",
                "2000ms for 100ms kill broker(1)");

        assertEquals(List.of(0L, 3_000L, 6_000L, 9_000L), run(plan, PlannedFault::durationMs));
    }

    @Test
    void generatedFaultsOverlapAtMostAsPlannedOnASlowMachine() {
        PlanOptions options = PlanOptions.of(120_000, Scenario.KILLS.kinds(Nemesis.kinds()), List.of("t-0"), List.of());
        ToLongFunction<PlannedFault> slow = fault -> 10 * fault.durationMs();
        for (long seed = 1; seed <= 20; seed++) {
            Plan plan = Scenario.KILLS.plan(seed, options);
            List<Long> beginsMs = run(plan, slow);
            for (int later = 0; later < beginsMs.size(); later++) {
                for (int earlier = 0; earlier < later; earlier++) {
                    PlannedFault first = plan.faults().get(earlier);
                    PlannedFault second = plan.faults().get(later);
                    boolean areRolling = first.fault().kind() == FaultKind.ROLLING_RESTART
                            && second.fault().kind() == FaultKind.ROLLING_RESTART;
                    boolean isOver = beginsMs.get(earlier) + slow.applyAsLong(first) <= beginsMs.get(later);
                    assertTrue(
                            isOver || (second.atMs() < first.endMs() && !areRolling),
                            "seed " + seed + ": " + first + " and " + second);
                }
            }
        }
    }

    private static Plan plan(String... faults) throws Exception {
        List<String> lines = new ArrayList<>(List.of("balsa-plan 1", "duration 10000ms"));
        for (int i = 0; i < faults.length; i++) {
            lines.add((i + 1) + " at " + faults[i]);
        }
        return PlanText.parse(lines);
    }

    /** Returns the real time at which each fault begins. */
    private List<Long> run(Plan plan, ToLongFunction<PlannedFault> realDurationMs) {
        Pacer pacer = new Pacer(
                () -> nowMs,
                () -> nowMs >= startingFromMs && nowMs < startingUntilMs ? List.of(2) : List.of(),
                progress::add);
        List<Long> beginsMs = new ArrayList<>();
        for (PlannedFault fault : plan.faults()) {
            advanceUntil(() -> pacer.isDue(fault));
            beginsMs.add(nowMs);
            long endMs = nowMs + realDurationMs.applyAsLong(fault);
            pacer.onBegun(fault, () -> nowMs >= endMs);
        }
        advanceUntil(() -> pacer.isOver(plan.durationMs()));
        return beginsMs;
    }

    private void advanceUntil(BooleanSupplier condition) {
        for (long limitMs = nowMs + 600_000; !condition.getAsBoolean(); nowMs += STEP_MS) {
            assertTrue(nowMs < limitMs, "the plan is stuck");
        }
    }
}
