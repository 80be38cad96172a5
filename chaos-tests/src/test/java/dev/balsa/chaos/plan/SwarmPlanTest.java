package dev.balsa.chaos.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.Mix;
import dev.balsa.chaos.simulated.SimulatedOptions;
import dev.balsa.chaos.simulated.SimulatedRun;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SwarmPlanTest {
    private static final int SEEDS = 200;

    @Test
    void everyFeatureIsDrawnAndOmitted() {
        Set<Feature> drawn = EnumSet.noneOf(Feature.class);
        Set<Feature> always = EnumSet.allOf(Feature.class);
        for (long seed = 1; seed <= SEEDS; seed++) {
            drawn.addAll(Feature.draw(seed));
            always.retainAll(Feature.draw(seed));
        }
        assertEquals(EnumSet.complementOf(EnumSet.of(Feature.DISTANT_BROKER)), drawn);
        assertTrue(Mix.FAST.offers(Feature.DISTANT_BROKER));
        assertEquals(Set.of(), always);
    }

    @Test
    void wrongClocksNeverOverlap() {
        for (long seed = 1; seed <= SEEDS; seed++) {
            long rightFromMs = 0;
            for (PlannedFault planned :
                    SimulatedRun.plan(seed, SimulatedOptions.DEFAULT).faults()) {
                if (planned.fault().kind() == FaultKind.WRONG_CLOCK) {
                    assertTrue(planned.atMs() >= rightFromMs, "seed " + seed);
                    rightFromMs = planned.fault().is(Parameter.CORRECTED) ? planned.endMs() : Long.MAX_VALUE;
                }
            }
        }
    }
}
