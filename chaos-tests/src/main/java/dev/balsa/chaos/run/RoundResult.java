package dev.balsa.chaos.run;

import dev.balsa.chaos.check.CheckResult.Outcome;
import dev.balsa.chaos.plan.FaultKind;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a {@link Soak} remembers of a round.
 *
 * @param number counts from 1
 * @param problems the violations and the reasons why the round is inconclusive; empty if it has passed
 * @param operations records sent or returned
 * @param rereadRecords records of earlier rounds that were compared with their checked state
 * @param faults the injected faults by the name of their kind
 * @param effectiveKinds the kinds whose trial had an effect
 */
public record RoundResult(
        int number,
        Outcome outcome,
        List<String> problems,
        long operations,
        long rereadRecords,
        Map<String, Integer> faults,
        Set<FaultKind> effectiveKinds,
        ResourceUse resources) {}
