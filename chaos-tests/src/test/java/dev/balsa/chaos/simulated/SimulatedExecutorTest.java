package dev.balsa.chaos.simulated;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SimulatedExecutorTest {
    @Test
    void shutdownDropsOnlyTasksThatAreNotDue() {
        List<Runnable> events = new ArrayList<>();
        List<String> completed = new ArrayList<>();
        SimulatedExecutor timer = new SimulatedExecutor((_, task) -> events.add(task), () -> 0);
        var _ = timer.schedule(() -> completed.add("due"), 0, SECONDS);
        var _ = timer.schedule(() -> completed.add("delayed"), 1, SECONDS);

        timer.shutdown();
        assertFalse(timer.isTerminated());
        events.forEach(Runnable::run);

        assertEquals(List.of("due"), completed);
        assertTrue(timer.isTerminated());
    }
}
