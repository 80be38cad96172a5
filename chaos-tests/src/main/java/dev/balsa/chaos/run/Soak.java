package dev.balsa.chaos.run;

import dev.balsa.chaos.nemesis.Nemesis;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.PlanOptions;
import dev.balsa.chaos.plan.RoundPlan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/**
 * A run that lasts for a wall-clock time. It starts one round after another until the time is over, a round does not
 * pass, or it is interrupted. Each round is checked before the next begins, so the cost of a check does not grow.
 *
 * @param options those of the random faults of one round
 * @param nowMs a monotonic clock
 */
public record Soak(
        Scenario scenario,
        long seed,
        PlanOptions options,
        long durationMs,
        Interruption interruption,
        LongSupplier nowMs) {
    /** Runs and checks the rounds. */
    public interface Rounds {
        /** @param number counts from 1 */
        RoundResult run(int number, RoundPlan plan) throws IOException, InterruptedException;
    }

    /** Receives the verdict before the first round and after each, so that even a killed run leaves a true one. */
    public interface Listener {
        void onResult(SoakResult result) throws IOException;
    }

    public SoakResult run(Rounds rounds, Listener listener) throws IOException, InterruptedException {
        Set<FaultKind> kinds = scenario.allKinds(Nemesis.kinds());
        SplittableRandom seeds = new SplittableRandom(seed);
        List<RoundResult> results = new ArrayList<>();
        long startMs = nowMs.getAsLong();
        while (true) {
            SoakResult result =
                    new SoakResult(kinds, durationMs, nowMs.getAsLong() - startMs, results, interruption.reason());
            listener.onResult(result);
            if (result.isFinal()) {
                return result;
            }
            boolean isFirst = results.isEmpty();
            long roundSeed = isFirst ? seed : seeds.nextInt(1, Integer.MAX_VALUE);
            RoundPlan plan = RoundPlan.of(
                    scenario.plan(roundSeed, options), options, result.untried(), trialRounds(result), isFirst);
            results.add(rounds.run(results.size() + 1, plan));
        }
    }

    /** Returns half of the rounds that remain at the pace so far. The others are for repeated trials. */
    private static long trialRounds(SoakResult result) {
        if (result.rounds().isEmpty()) {
            return Long.MAX_VALUE;
        }
        long roundMs = Math.max(1, result.elapsedMs() / result.rounds().size());
        return Math.max(1, (result.durationMs() - result.elapsedMs()) / roundMs / 2);
    }
}
