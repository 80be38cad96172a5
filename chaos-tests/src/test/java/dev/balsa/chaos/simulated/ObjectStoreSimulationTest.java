package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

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
    void verificationMarksObjectsThatTheStoreDamages() {
        var damage = new PlannedFault(1, 4_000, 11_000, Fault.of(FaultKind.STORE_DAMAGE, 30), new Target.All());
        SimulatedOptions options = SimulatedOptions.only(Feature.BACKUPS).withBrokers(3);
        for (long seed = 1; seed <= 10; seed++) {
            SimulatedResult result = SimulatedRun.run(seed, options.withPlan(new Plan(seed, 15_000, List.of(damage))));
            assertTrue(result.passed(), result::toString);
            if (result.coverage().get(Event.OBJECTS_MARKED_DAMAGED) > 0) {
                return;
            }
        }
        fail("no run marked an object as damaged");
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
