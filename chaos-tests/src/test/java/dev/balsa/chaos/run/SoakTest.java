package dev.balsa.chaos.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.check.CheckResult.Outcome;
import dev.balsa.chaos.nemesis.Nemesis;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanOptions;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.chaos.plan.RoundPlan;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** Runs a soak on rounds that only pretend to inject their faults, and each take five minutes of simulated time. */
class SoakTest {
    private static final long ROUND_MS = 300_000;
    private static final long HOUR_MS = 3_600_000;
    private static final int SEEDS = 200;
    private static final long SEED = Long.getLong("seed", 1);

    private final Interruption interruption = new Interruption();
    private final List<RoundPlan> plans = new ArrayList<>();
    private final List<SoakResult> published = new ArrayList<>();
    private final Set<FaultKind> harmless = EnumSet.noneOf(FaultKind.class);
    private long randomFaultsMs = 120_000;
    private IntFunction<Outcome> outcomes = _ -> Outcome.PASSED;

    @Test
    void everyKindOfBothScenariosHasAnEffectWithinAnHour() throws Exception {
        Set<FaultKind> expected = Scenario.EVERYTHING.allKinds(Nemesis.kinds());
        expected.addAll(Scenario.OPERATOR.allKinds(Nemesis.kinds()));
        for (long seed = SEED; seed < SEED + SEEDS; seed++) {
            SoakResult result = run(Scenario.SOAK, seed, HOUR_MS);

            assertEquals(expected, result.kinds());
            assertEquals(List.of(), result.problems(), "seed " + seed);
            assertEquals(Outcome.PASSED, result.outcome());
            assertEquals(HOUR_MS / ROUND_MS, result.rounds().size());
        }
    }

    @Test
    void aSlowMachineWithShortRoundsTriesEveryKindInTime() throws Exception {
        randomFaultsMs = 30_000;
        for (long seed = SEED; seed < SEED + SEEDS; seed++) {
            assertEquals(List.of(), run(Scenario.SOAK, seed, 6 * ROUND_MS).problems(), "seed " + seed);
        }
    }

    @Test
    void everyScenarioCanPass() throws Exception {
        for (Scenario scenario : Scenario.values()) {
            assertEquals(List.of(), run(scenario, SEED, HOUR_MS).problems(), scenario + ", seed " + SEED);
        }
    }

    @Test
    void plansStayWithinTheFaultModelAndRunTrialsAlone() throws Exception {
        for (long seed = SEED; seed < SEED + SEEDS; seed++) {
            run(Scenario.SOAK, seed, HOUR_MS);
            for (RoundPlan round : plans) {
                Plan plan = round.plan();
                String text = "seed " + seed + ": " + PlanText.lines(plan);
                assertEquals(plan, PlanText.parse(PlanText.lines(plan)));
                assertEquals(round == plans.getFirst(), !plan.duringBootstrap().isEmpty(), text);
                boolean isCorrupted = false;
                for (PlannedFault fault : plan.underLoad()) {
                    FaultKind kind = fault.fault().kind();
                    assertFalse(isCorrupted && (kind == FaultKind.WIPE_TWO_DISKS || kind.rollsBack()), text);
                    isCorrupted |= kind == FaultKind.BIT_FLIP || kind == FaultKind.TRUNCATE;
                    assertFalse(round.trials().contains(fault.id()) && overlaps(fault, plan), text);
                }
            }
        }
    }

    private static boolean overlaps(PlannedFault fault, Plan plan) {
        return plan.underLoad().stream()
                .anyMatch(
                        other -> !other.equals(fault) && other.atMs() < fault.endMs() && fault.atMs() < other.endMs());
    }

    @Test
    void aKindWithoutAnEffectIsTriedAgainAndVoidsTheRun() throws Exception {
        harmless.add(FaultKind.MEMORY_LIMIT);

        SoakResult result = run(Scenario.SOAK, SEED, HOUR_MS);

        assertEquals(Outcome.VOID, result.outcome());
        assertEquals(List.of("injected, but no trial has shown an effect: memory-limit"), result.problems());
        assertEquals(1, plans.getLast().trials().size());
    }

    @Test
    void aRunThatIsTooShortForAllKindsIsVoid() throws Exception {
        SoakResult result = run(Scenario.SOAK, SEED, ROUND_MS);

        assertEquals(Outcome.VOID, result.outcome());
        assertTrue(result.problems().getFirst().startsWith("never injected: "), result.problems()::toString);
    }

    @Test
    void aRoundThatDoesNotPassEndsTheRun() throws Exception {
        for (Outcome outcome : List.of(Outcome.FAILED, Outcome.VOID)) {
            outcomes = number -> number == 3 ? outcome : Outcome.PASSED;

            SoakResult result = run(Scenario.KILLS, SEED, HOUR_MS);

            assertEquals(outcome, result.outcome());
            assertEquals(List.of("round 3: a problem", "the checked rounds cover 900 of 3600 s"), result.problems());
        }
    }

    @Test
    void anInterruptedRunIsVoidEvenIfItsRoundsHavePassedAndItsTimeIsOver() throws Exception {
        for (long durationMs : List.of(HOUR_MS, 2 * ROUND_MS)) {
            Interruption signal = new Interruption();
            outcomes = number -> {
                if (number == 2) {
                    signal.request("SIGTERM");
                }
                return Outcome.PASSED;
            };

            SoakResult result = run(Scenario.KILLS, SEED, durationMs, signal);

            assertEquals(Outcome.VOID, result.outcome());
            assertEquals(
                    List.of("interrupted by SIGTERM; the checked rounds cover 600 of " + durationMs / 1_000 + " s"),
                    result.problems());
        }
    }

    @Test
    void onlyTheLastPublishedVerdictPasses() throws Exception {
        run(Scenario.KILLS, SEED, 3 * ROUND_MS);

        assertEquals(
                List.of(Outcome.VOID, Outcome.VOID, Outcome.VOID, Outcome.PASSED),
                published.stream().map(SoakResult::outcome).toList());
    }

    private SoakResult run(Scenario scenario, long seed, long durationMs) throws Exception {
        return run(scenario, seed, durationMs, interruption);
    }

    private SoakResult run(Scenario scenario, long seed, long durationMs, Interruption signal) throws Exception {
        plans.clear();
        PlanOptions options =
                PlanOptions.of(randomFaultsMs, scenario.kinds(Nemesis.kinds()), List.of("chaos-0"), List.of());
        return new Soak(scenario, seed, options, durationMs, signal, () -> plans.size() * ROUND_MS)
                .run(this::pretend, published::add);
    }

    private RoundResult pretend(int number, RoundPlan round) {
        plans.add(round);
        Map<String, Integer> faults = new HashMap<>();
        Set<FaultKind> effective = EnumSet.noneOf(FaultKind.class);
        for (PlannedFault planned : round.plan().faults()) {
            FaultKind kind = planned.fault().kind();
            faults.merge(kind.text(), 1, Integer::sum);
            if (round.trials().contains(planned.id()) && !harmless.contains(kind)) {
                effective.add(kind);
            }
        }
        Outcome outcome = outcomes.apply(number);
        List<String> problems = outcome == Outcome.PASSED ? List.of() : List.of("a problem");
        return new RoundResult(
                number, outcome, problems, 0, 0, faults, effective, new ResourceUse(0, 0, 0, 0, 0, 0, 0));
    }
}
