package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.simulation.engine.EventQueue;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SimulatedCpuTest {
    private final EventQueue queue = new EventQueue(10_000);
    private final SimulatedProcess process = SimulatedProcess.plain(queue, 1);
    private final List<String> ended = new ArrayList<>();

    /** Queues tasks that take 10 ms each. */
    private void work(String... threads) {
        process.cpu().setSpeed(10);
        for (String thread : threads) {
            process.in(thread, 0, () -> {
                process.cpu().charge(1_000_000);
                ended.add(thread + process.cpu().nowNanos() / 1_000_000);
            });
        }
    }

    @Test
    void threadsTakeTurnsAndTheClockShowsTheirWork() {
        work("a", "a", "a", "b");
        queue.runUntil(15_000);
        assertEquals(List.of("a10", "b20"), ended);
        queue.runUntil(100_000);
        assertEquals(List.of("a10", "b20", "a30", "a40"), ended);
    }

    @Test
    void backlogWaitsDuringAFreezeAndEndsWithTheProcess() {
        work("a", "a", "a");
        queue.at(5_000, process::freeze);
        queue.at(50_000, process::thaw);
        queue.at(55_000, process::die);
        queue.runUntil(100_000);
        assertEquals(List.of("a10", "a60"), ended);
    }
}
