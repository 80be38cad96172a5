package dev.balsa.chaos.simulated;

import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.RunStatistics.TransactionOutcomes;
import java.util.ArrayDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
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
        Summary summary = new Summary(0, 0, 0, 0, 0, 0, new TransactionOutcomes(0, 0, 0), 0, null);
        ExecutorService workers = Executors.newFixedThreadPool(threads);
        try {
            ArrayDeque<Future<SimulatedResult>> running = new ArrayDeque<>();
            int started = 0;
            while (started < seeds || !running.isEmpty()) {
                while (started < seeds && running.size() < 2 * threads) {
                    long seed = from + started++;
                    running.add(workers.submit(() -> SimulatedRun.run(seed, options)));
                }
                SimulatedResult result = resultOf(running.remove());
                onResult.accept(result);
                summary = summary.with(result);
            }
        } finally {
            workers.shutdownNow();
        }
        return summary;
    }

    private static SimulatedResult resultOf(Future<SimulatedResult> future) throws InterruptedException {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the simulator itself failed", e.getCause());
        }
    }
}
