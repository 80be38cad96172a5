package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.workload.Coverage.Event;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class QueueSimulationTest {
    @Test
    void randomMixConsumesQueuesDeterministically() {
        long seed = LongStream.iterate(1, each -> each + 1)
                .filter(each -> Feature.draw(each).contains(Feature.QUEUES)
                        && Feature.draw(each).size() <= 6)
                .findFirst()
                .orElseThrow();

        SimulatedResult result = SimulatedRun.run(seed, SimulatedOptions.SWARM);

        assertTrue(result.passed(), result::toString);
        assertEquals(
                result.traceHash(),
                SimulatedRun.run(seed, SimulatedOptions.SWARM).traceHash(),
                result::toString);
        for (Event event : List.of(
                Event.RECORDS_ACCEPTED,
                Event.REDELIVERIES,
                Event.DEAD_LETTERS,
                Event.REDRIVES,
                Event.QUEUES_RECREATED)) {
            assertTrue(result.coverage().get(event) > 0, result::toString);
        }
    }
}
