package dev.balsa.broker.coordinator.group;

import dev.balsa.broker.coordinator.Coordinator;

/** The internal topic that stores consumer groups. */
public final class GroupTopic {
    public static final String NAME = "__groups";

    private GroupTopic() {}

    public static int partitionOf(String group, int partitions) {
        return Coordinator.partitionOf(group, partitions);
    }
}
