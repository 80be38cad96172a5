package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Membership changes under faults in the whole-cluster simulator. */
@Tag("full")
class MembershipSimulationTest {

    @Test
    void losesNothingAndComesToRest() {
        SimulatedResult result = SimulatedRun.run(
                1, SimulatedOptions.DEFAULT.withFaultsMs(10_000).withMembership(true));
        assertTrue(result.passed(), result::toString);
    }
}
