package dev.balsa.log.journal;

import java.io.IOException;
import java.util.function.LongFunction;

/** Mutates one journal crash image per seed; returns the first misclassification, or an empty string. */
public final class ClassifierProbe implements LongFunction<String> {
    private static final int MUTATIONS = 400;

    @Override
    public String apply(long seed) {
        try {
            new JournalClassifierTest().checkMutations(seed, MUTATIONS);
            return "";
        } catch (AssertionError failure) {
            return String.valueOf(failure.getCause() == null ? failure : failure.getCause());
        } catch (IOException e) {
            return e.toString();
        }
    }
}
