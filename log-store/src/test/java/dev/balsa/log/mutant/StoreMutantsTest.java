package dev.balsa.log.mutant;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import dev.balsa.log.HistoryProbe;
import dev.balsa.log.JournalsProbe;
import dev.balsa.log.journal.ClassifierProbe;
import dev.balsa.mutation.MutantLoader;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the store's tests detect every mutant within a seed budget. {@code -Dbalsa.mutants=<regular expression>}
 * selects mutants.
 */
@Tag("full")
class StoreMutantsTest {
    private static final int SEED_BUDGET = 150;

    @ParameterizedTest(name = "{0}")
    @MethodSource("mutants")
    void mutantIsDetected(Mutant mutant) throws Exception {
        long startedNs = System.nanoTime();
        try (MutantLoader loader = new MutantLoader(mutant.compile())) {
            LongFunction<?> probe = (LongFunction<?>) loader.newInstance(mutant.probe());
            for (long seed = 1; seed <= SEED_BUDGET; seed++) {
                String failure = String.valueOf(probe.apply(seed));
                if (!failure.isEmpty()) {
                    report(mutant, seed, startedNs, failure);
                    return;
                }
            }
        }
        fail("no seed of " + SEED_BUDGET + " finds the mutant " + mutant);
    }

    /** Guards against failures caused by the class loading rather than the mutant. */
    @Test
    void unmutatedStorePasses() throws Exception {
        try (MutantLoader loader = new MutantLoader(Map.of())) {
            for (var type : List.of(HistoryProbe.class, JournalsProbe.class, ClassifierProbe.class)) {
                LongFunction<?> probe = (LongFunction<?>) loader.newInstance(type);
                for (long seed = 1; seed <= 10; seed++) {
                    assertEquals("", probe.apply(seed));
                }
            }
        }
    }

    static List<Mutant> mutants() {
        Pattern wanted = Pattern.compile(System.getProperty("balsa.mutants", ""));
        return Mutants.ALL.stream()
                .filter(mutant -> wanted.matcher(mutant.name()).find())
                .toList();
    }

    private static void report(Mutant mutant, long seed, long startedNs, String failure) {
        double seconds = (System.nanoTime() - startedNs) / 1e9;
        System.out.printf(
                Locale.ROOT,
                "mutant %-44s seed %3d %6.2f s  %s%n",
                mutant,
                seed,
                seconds,
                failure.substring(0, Math.min(failure.length(), 160))
                        .lines()
                        .findFirst()
                        .orElse(""));
    }
}
