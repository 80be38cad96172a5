package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class TickDeadlinesTest {
    private static final long SEED = 11;

    /** Compares with a map as the model. */
    @Test
    void addAndRemovePreserveOtherDeadlines() {
        Random random = new Random(SEED);
        TickDeadlines<Integer> deadlines = new TickDeadlines<>();
        Map<Integer, TickDeadlines.Slot<Integer>> slots = new HashMap<>();
        Map<Integer, Long> dueTicks = new HashMap<>();
        for (int i = 0; i < 20_000; i++) {
            int member = random.nextInt(50);
            TickDeadlines.Slot<Integer> slot = slots.get(member);
            if (slot == null) {
                slots.put(member, deadlines.add(member));
                dueTicks.put(member, 0L);
            } else if (random.nextInt(4) == 0) {
                deadlines.remove(slot);
                slots.remove(member);
                dueTicks.remove(member);
            } else {
                long tick = random.nextInt(100);
                deadlines.setDue(slot, tick);
                dueTicks.put(member, tick);
            }
            long now = random.nextInt(100);
            Set<Integer> expected = dueTicks.entrySet().stream()
                    .filter(entry -> entry.getValue() <= now)
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toSet());
            assertEquals(expected, new HashSet<>(deadlines.due(now)), "seed " + SEED + ", step " + i);
        }
    }
}
