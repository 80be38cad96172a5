package dev.balsa.broker.coordinator.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.coordinator.Coordinator;
import org.junit.jupiter.api.Test;

class GroupTopicTest {
    /** The hash determines where groups are stored; changing it would lose them. */
    @Test
    void theHashIsFixed() {
        assertEquals(5, Coordinator.partitionOf("", 16));
        assertEquals(12, Coordinator.partitionOf("a", 16));
        assertEquals(8, Coordinator.partitionOf("foobar", 16));
        assertEquals(0, Coordinator.partitionOf("anything", 1));
    }
}
