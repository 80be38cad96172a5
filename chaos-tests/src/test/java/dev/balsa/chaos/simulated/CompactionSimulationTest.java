package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.plan.Feature;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compacted topics under faults in the whole-cluster simulator. */
@Tag("full")
class CompactionSimulationTest {
    @ParameterizedTest
    @CsvSource({"3, 1", "5, 2"})
    void everyReplicaHoldsTheLatestValuesAndNoDeletedKey(int brokers, long seed) {
        SimulatedResult result = SimulatedRun.run(
                seed,
                SimulatedOptions.only(Feature.COMPACTION, Feature.MOVES, Feature.HIGH_RATE)
                        .withBrokers(brokers));

        assertTrue(result.passed(), result::toString);
    }
}
