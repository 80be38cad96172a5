package dev.balsa.simulation;

import java.util.ArrayDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/** Runs a range of seeds of either simulator in parallel. Results do not depend on the number of threads. */
public final class Seeds {
    /** Per thread. Some seeds take ten times as long as others, and results are reported in order. */
    private static final int SEEDS_AHEAD = 16;

    private Seeds() {}

    /**
     * Runs seeds {@code from, from + 1, ...}.
     *
     * @param threads number of seeds to run concurrently, at least 1
     * @param onResult receives results in seed order on the calling thread; returns false to stop early
     */
    public static <R> void run(long from, int count, int threads, LongFunction<R> simulate, Predicate<R> onResult)
            throws InterruptedException {
        ExecutorService workers = Executors.newFixedThreadPool(threads);
        ArrayDeque<Future<R>> inFlight = new ArrayDeque<>();
        int started = 0;
        try {
            boolean shouldContinue = true;
            while (shouldContinue && (started < count || !inFlight.isEmpty())) {
                while (started < count && inFlight.size() < SEEDS_AHEAD * threads) {
                    long seed = from + started++;
                    inFlight.add(workers.submit(() -> simulate.apply(seed)));
                }
                shouldContinue = onResult.test(inFlight.remove().get());
            }
        } catch (ExecutionException e) {
            long seed = from + started - inFlight.size() - 1;
            throw new IllegalStateException("the simulator itself failed in seed " + seed, e.getCause());
        } finally {
            workers.shutdownNow();
        }
    }
}
