package dev.balsa.log;

import java.io.IOException;
import java.util.function.LongFunction;

/** Runs one random history with several journals per seed; returns the failure, or an empty string. */
public final class JournalsProbe implements LongFunction<String> {
    @Override
    public String apply(long seed) {
        try {
            var _ = new JournalsHistory(seed).run();
            return "";
        } catch (AssertionError | RuntimeException | IOException failure) {
            return failure.toString();
        }
    }
}
