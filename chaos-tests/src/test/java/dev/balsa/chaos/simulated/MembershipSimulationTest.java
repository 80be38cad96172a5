package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.plan.Feature;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Membership changes under faults in the whole-cluster simulator. */
@Tag("full")
class MembershipSimulationTest {

    @Test
    void losesNothingAndComesToRest() {
        SimulatedResult result =
                SimulatedRun.run(1, SimulatedOptions.only(Feature.MEMBERSHIP, Feature.SEGMENT_COPIES, Feature.GROUPS));
        assertTrue(result.passed(), result::toString);
    }
}
