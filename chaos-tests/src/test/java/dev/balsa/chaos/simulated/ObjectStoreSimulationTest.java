package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Coverage.Event;
import dev.balsa.chaos.plan.Fault;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Feature;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlannedFault;
import dev.balsa.chaos.plan.Target;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class ObjectStoreSimulationTest {
    private static final SimulatedOptions ALL =
            SimulatedOptions.only(Feature.TIERING, Feature.BACKUPS, Feature.STORE_FAULTS, Feature.CLUSTER_RESTORE);

    @Test
    void scrubReportsObjectsThatTheStoreLoses() {
        var loss = new PlannedFault(1, 8_000, 3_000, Fault.of(FaultKind.OBJECT_LOSS, 100), new Target.All());
        SimulatedOptions options =
                SimulatedOptions.only(Feature.TIERING, Feature.BACKUPS).withBrokers(3);
        SimulatedResult result = SimulatedRun.run(1, options.withPlan(new Plan(1, 15_000, List.of(loss))));
        assertTrue(result.passed(), result::toString);
        assertTrue(result.coverage().get(Event.OBJECTS_MARKED_CORRUPT) > 0, result::toString);
    }

    @Test
    void tiersAndRestoresDeterministically() {
        SimulatedResult first = SimulatedRun.run(1, ALL);
        assertTrue(first.passed(), first::toString);
        assertEquals(first.traceHash(), SimulatedRun.run(1, ALL).traceHash());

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
