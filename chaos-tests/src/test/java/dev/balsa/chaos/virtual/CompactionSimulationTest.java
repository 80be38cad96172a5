package dev.balsa.chaos.virtual;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.workload.LoadKind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compacted topics under faults in the whole-cluster simulator. */
@Tag("long")
class CompactionSimulationTest {
    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void everyReplicaHoldsTheLatestValuesAndNoDeletedKey(int brokers) {
        VirtualResult result =
                VirtualRun.run(1, VirtualOptions.DEFAULT.withBrokers(brokers).withLoad(LoadKind.COMPACTION));

        assertTrue(result.passed(), result::toString);
    }
}
