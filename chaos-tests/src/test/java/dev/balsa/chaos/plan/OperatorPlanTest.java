package dev.balsa.chaos.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OperatorPlanTest {
    @Test
    void fiveHundredSeedsCoverEveryFaultAndEveryStepOfBootstrap() throws PlanFormatException {
        Set<Fault> missing = new HashSet<>();
        OperatorScript.KINDS.forEach(kind -> missing.add(Fault.of(kind)));
        IntStream.rangeClosed(1, OperatorPlan.BOOTSTRAP_STEPS)
                .forEach(step -> missing.add(Fault.of(FaultKind.BOOTSTRAP_CRASH, step)));
        for (long seed = 1; seed <= 500; seed++) {
            Plan plan =
                    OperatorPlan.generate(seed, PlanOptions.of(6_000, Set.of(FaultKind.KILL), List.of(), List.of()), 3);
            assertEquals(plan, PlanText.parse(PlanText.lines(plan)));
            plan.faults().forEach(planned -> missing.remove(planned.fault()));
        }
        assertEquals(Set.of(), missing);
    }

    @Test
    void wrongVotersKeepTheBrokersOwnAddress() {
        assertEquals("1@h1:9,2@h2:9,3@h3:9", voters(Misconfiguration.NONE));
        assertEquals("1@h3:9,2@h2:9,3@h1:9", voters(Misconfiguration.SWAPPED_VOTERS));
        assertEquals("1@h1:1,2@h2:9,3@h3:3", voters(Misconfiguration.UNREACHABLE_VOTERS));
    }

    private static String voters(Misconfiguration mistake) {
        return mistake.options(2, 3, id -> "h" + id + ":8", id -> "h" + id + ":9")
                .get("controller.quorum.voters");
    }
}
