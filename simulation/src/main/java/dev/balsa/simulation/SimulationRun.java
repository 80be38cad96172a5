package dev.balsa.simulation;

import java.util.ArrayDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;

/** Runs a range of seeds, optionally in parallel. Results do not depend on the number of threads. */
public final class SimulationRun {
    private final SimulationOptions options;
    private final int threads;

    /** @param threads number of seeds to run concurrently, at least 1 */
    public SimulationRun(SimulationOptions options, int threads) {
        if (threads < 1) {
            throw new IllegalArgumentException("at least one thread is needed, not " + threads);
        }
        this.options = options;
        this.threads = threads;
    }

    /**
     * Runs seeds {@code from, from + 1, ...}.
     *
     * @param progress receives results in seed order on the calling thread; returns false to stop early
     */
    public RunSummary run(long from, int count, Predicate<SeedResult> progress) throws InterruptedException {
        RunSummary summary = new RunSummary();
        ExecutorService workers = Executors.newFixedThreadPool(threads);
        try {
            ArrayDeque<Future<SeedResult>> inFlight = new ArrayDeque<>();
            int started = 0;
            boolean shouldContinue = true;
            while (shouldContinue && (started < count || !inFlight.isEmpty())) {
                while (started < count && inFlight.size() < 2 * threads) {
                    long seed = from + started++;
                    inFlight.add(workers.submit(() -> Simulation.run(seed, options)));
                }
                SeedResult result = resultOf(inFlight.remove());
                summary.add(result);
                shouldContinue = progress.test(result);
            }
        } finally {
            workers.shutdownNow();
        }
        return summary;
    }

    private static SeedResult resultOf(Future<SeedResult> future) throws InterruptedException {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the simulator itself failed", e.getCause());
        }
    }
}
