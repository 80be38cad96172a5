package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.coverage.Coverage.Event;
import dev.balsa.chaos.plan.Feature;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class QueueSimulationTest {
    @Test
    void consumesQueuesDeterministically() {
        long seed = 1;
        SimulatedOptions options = SimulatedOptions.only(Feature.QUEUES);

        SimulatedResult result = SimulatedRun.run(seed, options);

        assertTrue(result.passed(), result::toString);
        assertEquals(result.traceHash(), SimulatedRun.run(seed, options).traceHash(), result::toString);
        for (Event event : List.of(
                Event.RECORDS_ACCEPTED,
                Event.REDELIVERIES,
                Event.DEAD_LETTERS,
                Event.REDRIVES,
                Event.FORGED_DEAD_LETTERS,
                Event.QUEUES_RECREATED)) {
            assertTrue(result.coverage().get(event) > 0, result::toString);
        }
    }
}
