package dev.balsa.chaos.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.run.RunOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Verifies that docs/reference/chaos.md contains a valid plan and lists every fault. */
class DocumentedPlanTest {
    @Test
    void thePlanCanBeReadAndEveryFaultIsNamed() throws IOException, PlanFormatException {
        String page = Files.readString(Path.of("../docs/reference/chaos.md"));
        List<String> blocks = Arrays.stream(page.split("```", -1))
                .filter(block -> block.startsWith("\nbalsa-plan 1"))
                .toList();
        assertEquals(1, blocks.size());
        Plan plan = PlanText.parse(blocks.getFirst().lines().toList());
        assertEquals(2, plan.faults().size());
        assertEquals(
                List.of(),
                new PlanValidator(3, List.of(RunOptions.TOPIC + "-0"), List.of(RunOptions.GROUP), List.of())
                        .errors(plan));
        for (FaultKind kind : FaultKind.values()) {
            assertTrue(page.contains("`" + kind.text() + "`") || page.contains("`" + kind.text() + "("), kind::text);
        }
    }
}
