package dev.balsa.broker.coordinator.group;

/** The internal topic that stores consumer groups. */
public final class GroupTopic {
    public static final String NAME = "__groups";

    private GroupTopic() {}
}
