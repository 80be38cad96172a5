package dev.balsa.log;

import java.io.IOException;
import java.util.SplittableRandom;
import java.util.function.LongFunction;

/** Runs one random store history per seed; returns the failure, or an empty string. */
public final class HistoryProbe implements LongFunction<String> {
    private static final int STEPS = 150;

    @Override
    public String apply(long seed) {
        try {
            new StoreHistory(new SplittableRandom(seed), new StoreHistory.Totals()).run(STEPS);
            return "";
        } catch (AssertionError | RuntimeException | IOException failure) {
            return failure.toString();
        }
    }
}
