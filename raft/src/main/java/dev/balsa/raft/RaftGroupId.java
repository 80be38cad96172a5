package dev.balsa.raft;

/**
 * Cluster-wide id of a Raft group. Zero is the metadata group, which assigns all other ids and never reuses one, so a
 * re-created topic cannot pick up the files of a deleted one.
 */
public record RaftGroupId(long value) implements Comparable<RaftGroupId> {
    public static final RaftGroupId METADATA = new RaftGroupId(0);

    public RaftGroupId {
        if (value < 0) {
            throw new IllegalArgumentException("group id must not be negative: " + value);
        }
    }

    /**
     * Assigns the group to one of {@code count} event loops or journals, and returns its number, from 0. The peer
     * protocol depends on this rule.
     */
    public int shard(int count) {
        return Math.floorMod(Long.hashCode(value), count);
    }

    @Override
    public int compareTo(RaftGroupId other) {
        return Long.compare(value, other.value);
    }

    @Override
    public String toString() {
        return "g" + value;
    }
}
