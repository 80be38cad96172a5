package dev.balsa.log;

import dev.balsa.raft.RaftGroupId;

/**
 * The number of journals that a data directory should have. A directory never loses a journal, so it may have more.
 *
 * @param journals at least 1
 * @param isAutomatic whether a small volume gets fewer
 * @param loops the number of event loops that write to the journals, at least 1
 */
public record JournalCount(int journals, boolean isAutomatic, int loops) {
    public static final JournalCount ONE = new JournalCount(1, /* isAutomatic= */ false, /* loops= */ 1);

    /** Automatic journals take at most 1/n of the volume. */
    private static final int VOLUME_DIVISOR = 32;

    /** New journals take at most 1/n of the free space, so that adding them never fills a disk. */
    private static final int FREE_SPACE_DIVISOR = 2;

    public JournalCount {
        if (journals < 1 || loops < 1) {
            throw new IllegalArgumentException(journals + " journals for " + loops + " event loops");
        }
    }

    /**
     * Returns the number of journals that receive new groups, at least 1.
     *
     * @param existing the journals that the directory has
     * @param journalBytes the size of one
     * @param totalBytes the size of the volume
     * @param usableBytes its free space
     */
    public int fit(int existing, long journalBytes, long totalBytes, long usableBytes) {
        long count = Math.min(journals, existing + usableBytes / FREE_SPACE_DIVISOR / journalBytes);
        return Math.clamp(
                isAutomatic ? Math.min(count, totalBytes / VOLUME_DIVISOR / journalBytes) : count, 1, journals);
    }

    /**
     * Returns the journal for a new group. With at most one journal per event loop, all groups of a loop get the same
     * one, so that the writes of an iteration share one fsync.
     *
     * @param count the result of {@link #fit}
     */
    public int journalOf(RaftGroupId group, int count) {
        return group.shard(Math.max(loops, count)) % count;
    }
}
