package dev.balsa.broker.coordinator.group;

import java.nio.charset.StandardCharsets;

/** The internal topic that stores consumer groups, and the mapping of groups to its partitions. */
public final class GroupTopic {
    public static final String NAME = "__groups";

    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private GroupTopic() {}

    /**
     * Returns the unsigned 64-bit FNV-1a hash of the group's UTF-8 name, modulo the partition count. Neither may ever
     * change, because existing groups would map to other partitions.
     */
    public static int partitionOf(String group, int partitions) {
        long hash = FNV_OFFSET;
        for (byte b : group.getBytes(StandardCharsets.UTF_8)) {
            hash = (hash ^ (b & 0xFF)) * FNV_PRIME;
        }
        return (int) Long.remainderUnsigned(hash, partitions);
    }
}
