package dev.balsa.chaos.simulated;

import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.History;
import dev.balsa.chaos.plan.Feature;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The result of one seed.
 *
 * @param events steps of the simulation
 * @param traceHash equal for two runs of one seed with one set of options, in whichever JVM
 * @param copiedBytes the entries that lagging replicas copied to their segments, bypassing the journal
 * @param checkResult covers the history up to the end of the run, or up to {@code violation}
 * @param violation what ended the run, null if it came to its end
 * @param tail the last events, oldest first
 */
public record SimulatedResult(
        long seed,
        int brokers,
        Set<Feature> features,
        long events,
        long simulatedMs,
        long traceHash,
        long copiedBytes,
        Coverage coverage,
        History history,
        CheckResult checkResult,
        @Nullable Throwable violation,
        List<String> tail) {
    /** Whether the run was valid and had no anomalies. */
    public boolean passed() {
        return violation == null && checkResult.outcome() == CheckResult.Outcome.PASSED;
    }

    /** Describes the failure; empty if the run passed. */
    public String finding() {
        return Stream.concat(
                        checkResult.found().stream()
                                .map(verdict -> verdict.anomaly().text() + ": "
                                        + verdict.examples().getFirst().description()),
                        violation == null ? checkResult.voidReasons().stream() : Stream.of(violation.toString()))
                .collect(Collectors.joining("; "));
    }

    @Override
    public String toString() {

        String statistics = String.format(
                Locale.ROOT,
                "%d records sent, %d acknowledged, %d returned, %d faults, ",
                checkResult.statistics().recordsSent(),
                checkResult.statistics().recordsAcknowledged(),
                checkResult.statistics().recordsReturned(),
                checkResult.statistics().faultCount());
        if (!coverage.toString().isEmpty()) {
            statistics += coverage + ", ";
        }
        if (copiedBytes > 0) {
            statistics += copiedBytes + " bytes copied, ";
        }
        if (checkResult.statistics().transactions().total() > 0) {
            statistics += checkResult.statistics().transactions() + ", ";
        }
        return String.format(
                Locale.ROOT,
                "seed %d: %d brokers, [%s], %.1f s simulated, %d events, %shash %016x, %s",
                seed,
                brokers,
                features.stream().map(Feature::text).collect(Collectors.joining(" ")),
                simulatedMs / 1e3,
                events,
                statistics,
                traceHash,
                passed() ? "passed" : finding());
    }
}
