package dev.balsa.simulation.mutant;

import dev.balsa.mutation.MutantLoader;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Runs seeds against one mutant until one fails. */
final class MutantRunner {
    static final int SEED_BUDGET = 1_500;

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /**
     * @param seed the first failing seed
     * @param seconds CPU time until detection
     * @param result the failing seed's result
     */
    record Detection(long seed, double seconds, String result) {
        /** The id of the violated invariant. */
        String invariant() {
            String violation = result.substring(result.indexOf(", hash ") + ", hash ".length());
            String[] parts = violation.split("[ ,]+", 3);
            return parts.length > 1 ? parts[1] : "";
        }
    }

    private final Map<String, byte[]> classes;

    private MutantRunner(Map<String, byte[]> classes) {
        this.classes = classes;
    }

    /** The module directory is the working directory of its tests. */
    static MutantRunner of(Mutant mutant) throws IOException {
        return new MutantRunner(mutant.compile());
    }

    /** A control run, which must detect nothing. */
    static MutantRunner unmutated() {
        return new MutantRunner(Map.of());
    }

    Map<String, byte[]> classes() {
        return classes;
    }

    /** @return null if none of the seeds 1 to {@code seeds} fails */
    @Nullable
    Detection run(int seeds) throws IOException, ReflectiveOperationException {
        long startedNanos = THREADS.getCurrentThreadCpuTime();
        try (MutantLoader loader = new MutantLoader(classes)) {
            Class<?> type = loader.loadClass(SeedProbe.class.getName());
            LongFunction<?> probe =
                    (LongFunction<?>) type.getDeclaredConstructor().newInstance();
            for (long seed = 1; seed <= seeds; seed++) {
                String result = String.valueOf(probe.apply(seed));
                if (!result.isEmpty()) {
                    return new Detection(seed, (THREADS.getCurrentThreadCpuTime() - startedNanos) / 1e9, result);
                }
            }
            return null;
        }
    }
}
