package dev.balsa.broker.coordinator.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class GroupTopicTest {
    /** The hash determines where groups are stored; changing it would lose them. */
    @Test
    void theHashIsFixed() {
        assertEquals(5, GroupTopic.partitionOf("", 16));
        assertEquals(12, GroupTopic.partitionOf("a", 16));
        assertEquals(8, GroupTopic.partitionOf("foobar", 16));
        assertEquals(0, GroupTopic.partitionOf("anything", 1));
    }
}
