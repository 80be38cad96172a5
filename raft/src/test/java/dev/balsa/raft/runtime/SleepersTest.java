package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SleepersTest {
    private final Sleepers<Integer> sleepers = new Sleepers<>();
    private final List<Integer> woken = new ArrayList<>();

    @Test
    void polledMembersWakeAfterTenTicksAFewAtATime() {
        IntStream.range(0, 20).forEach(member -> sleepers.add(member, 1, /* isPolled= */ true));
        sleepers.onTick(9, woken::add);
        assertTrue(sleepers.isIdle());
        sleepers.onTick(10, woken::add);
        assertFalse(sleepers.isIdle());
        assertEquals(List.of(), woken);
        sleepers.onTick(11, woken::add);
        assertEquals(IntStream.range(0, Sleepers.WAKES_PER_TICK).boxed().toList(), woken);
    }

    @Test
    void othersWakeOnlyIfTheySleepWhenHurried() {
        sleepers.add(1, 1, /* isPolled= */ false);
        sleepers.onTick(100, woken::add);
        assertTrue(sleepers.isIdle());
        sleepers.hurry();
        sleepers.add(2, 101, /* isPolled= */ false);
        assertFalse(sleepers.isIdle());
        sleepers.onTick(102, woken::add);
        assertEquals(List.of(1), woken);
    }
}
