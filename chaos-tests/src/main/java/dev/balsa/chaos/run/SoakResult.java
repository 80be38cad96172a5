package dev.balsa.chaos.run;

import dev.balsa.chaos.check.CheckResult.Outcome;
import dev.balsa.chaos.plan.FaultKind;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The verdict of a {@link Soak} on its rounds so far.
 *
 * @param kinds those that must each have had an effect
 * @param durationMs the wall-clock time that the run must last
 * @param interruption why the run was told to end early, if it was
 */
public record SoakResult(
        Set<FaultKind> kinds,
        long durationMs,
        long elapsedMs,
        List<RoundResult> rounds,
        Optional<String> interruption) {
    public SoakResult {
        kinds = Set.copyOf(kinds);
        rounds = List.copyOf(rounds);
    }

    public Outcome outcome() {
        if (rounds.stream().anyMatch(round -> round.outcome() == Outcome.FAILED)) {
            return Outcome.FAILED;
        }
        return problems().isEmpty() ? Outcome.PASSED : Outcome.VOID;
    }

    /** Returns everything that keeps the run from passing. */
    public List<String> problems() {
        List<String> problems = new ArrayList<>();
        for (RoundResult round : rounds) {
            round.problems().forEach(problem -> problems.add("round " + round.number() + ": " + problem));
        }
        if (interruption.isPresent() || elapsedMs < durationMs) {
            problems.add(interruption.map(reason -> reason + "; ").orElse("") + "the checked rounds cover "
                    + elapsedMs / 1_000 + " of " + durationMs / 1_000 + " s");
        }
        List<String> neverInjected = new ArrayList<>();
        List<String> withoutEffect = new ArrayList<>();
        untried().forEach(kind -> (injected(kind) == 0 ? neverInjected : withoutEffect).add(kind.text()));
        if (!neverInjected.isEmpty()) {
            problems.add("never injected: " + String.join(", ", neverInjected));
        }
        if (!withoutEffect.isEmpty()) {
            problems.add("injected, but no trial has shown an effect: " + String.join(", ", withoutEffect));
        }
        return problems;
    }

    /** Returns the kinds of which no trial has had an effect. */
    public Set<FaultKind> untried() {
        Set<FaultKind> untried = EnumSet.noneOf(FaultKind.class);
        untried.addAll(kinds);
        rounds.forEach(round -> untried.removeAll(round.effectiveKinds()));
        return untried;
    }

    /** Returns the number of faults of a kind in all rounds. */
    public int injected(FaultKind kind) {
        return rounds.stream()
                .mapToInt(round -> round.faults().getOrDefault(kind.text(), 0))
                .sum();
    }

    /** Whether no further round may start. */
    boolean isFinal() {
        return elapsedMs >= durationMs
                || interruption.isPresent()
                || rounds.stream().anyMatch(round -> round.outcome() != Outcome.PASSED);
    }
}
