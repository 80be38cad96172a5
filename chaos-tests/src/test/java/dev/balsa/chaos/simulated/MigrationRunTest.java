package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.chaos.coverage.MigrationInvariant;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class MigrationRunTest {
    private static final long SEED = Long.getLong("seed", 1);

    static LongStream seeds() {
        return LongStream.range(SEED + 1, SEED + 3);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void seedPasses(long seed) {
        var _ = passing(seed);
    }

    @Test
    void seedDeterminesEveryEvent() {
        assertEquals(passing(SEED).traceHash(), passing(SEED).traceHash());
    }

    private static MigrationRun.Result passing(long seed) {
        MigrationRun.Result result = MigrationRun.run(seed, null);
        System.out.println(result);
        assertNull(result.violation(), result::toString);
        assertNotEquals(
                0,
                result.coverage().get(MigrationInvariant.VERDICT_RECORDS)
                        + result.coverage().get(MigrationInvariant.FORCED_OFFSETS));
        return result;
    }
}
