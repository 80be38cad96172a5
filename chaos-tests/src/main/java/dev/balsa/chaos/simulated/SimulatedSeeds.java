package dev.balsa.chaos.simulated;

import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.RunStatistics.TransactionOutcomes;
import dev.balsa.chaos.workload.Coverage;
import dev.balsa.simulation.Seeds;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs many seeds, optionally in parallel. Results do not depend on the number of threads. */
public final class SimulatedSeeds {
    /**
     * @param failed number of seeds that had an anomaly or were void
     * @param reportedLosses see {@link CheckResult#reportedLosses}
     * @param firstFailure null if all seeds passed
     */
    public record Summary(
            int seeds,
            int failed,
            long acknowledged,
            long returned,
            long faults,
            long reportedLosses,
            TransactionOutcomes transactions,
            Coverage coverage,
            long simulatedMs,
            @Nullable SimulatedResult firstFailure) {
        Summary with(SimulatedResult result) {
            CheckResult checked = result.checkResult();
            return new Summary(
                    seeds + 1,
                    failed + (result.passed() ? 0 : 1),
                    acknowledged + checked.statistics().recordsAcknowledged(),
                    returned + checked.statistics().recordsReturned(),
                    faults + checked.statistics().faultCount(),
                    reportedLosses + checked.reportedLosses(),
                    transactions.plus(checked.statistics().transactions()),
                    coverage.plus(result.coverage()),
                    simulatedMs + result.simulatedMs(),
                    firstFailure == null && !result.passed() ? result : firstFailure);
        }
    }

    private SimulatedSeeds() {}

    /**
     * Runs seeds {@code from, from + 1, ...}.
     *
     * @param threads number of seeds to run in parallel
     * @param onResult receives each result in seed order, on the calling thread
     */
    public static Summary run(
            long from, int seeds, int threads, SimulatedOptions options, Consumer<SimulatedResult> onResult)
            throws InterruptedException {
        AtomicReference<Summary> summary = new AtomicReference<>(
                new Summary(0, 0, 0, 0, 0, 0, new TransactionOutcomes(0, 0, 0), new Coverage(), 0, null));
        Seeds.run(from, seeds, threads, seed -> SimulatedRun.run(seed, options), result -> {
            onResult.accept(result);
            summary.updateAndGet(before -> before.with(result));
            return true;
        });
        return Objects.requireNonNull(summary.get());
    }
}
