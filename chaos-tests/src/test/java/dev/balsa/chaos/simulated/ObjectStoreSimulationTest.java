package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.Coverage;
import dev.balsa.chaos.workload.Coverage.Event;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class ObjectStoreSimulationTest {
    private static final Set<Feature> ALL = EnumSet.range(Feature.TIERING, Feature.CLUSTER_RESTORE);

    @Test
    void randomMixTiersAndRestoresDeterministically() {
        SimulatedResult first = LongStream.iterate(1, seed -> seed + 1)
                .filter(seed -> Feature.draw(seed).containsAll(ALL))
                .mapToObj(seed -> SimulatedRun.run(seed, SimulatedOptions.SWARM))
                .findFirst()
                .orElseThrow();
        assertTrue(first.passed(), first::toString);
        assertEquals(
                first.traceHash(),
                SimulatedRun.run(first.seed(), SimulatedOptions.SWARM).traceHash());

        Coverage coverage = first.coverage();
        for (Event event : List.of(
                Event.REMOTE_READS,
                Event.OBJECTS_DELETED,
                Event.STORE_FAULTS,
                Event.BACKUPS_VERIFIED,
                Event.TOPIC_RESTORES,
                Event.CLUSTER_RESTORES,
                Event.TRANSACTIONS_RESTORED,
                Event.OFFSETS_RESTORED)) {
            assertTrue(coverage.get(event) > 0, coverage::toString);
        }
    }
}
