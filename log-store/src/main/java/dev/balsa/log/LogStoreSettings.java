package dev.balsa.log;

import dev.balsa.log.io.FileIo;
import java.io.IOException;

/**
 * Settings of a log store.
 *
 * @param journalFileBytes size of one journal file, a multiple of 4 KiB; a larger entry gets a larger file
 * @param journalFiles number of journal files, at least 3
 * @param segments segment rolling and indexing
 * @param queueBytes limit on queued writes; exceeding it means that backpressure is broken, and fails the store
 * @param memoryBytes limit on entries not yet in segments; above it the journal waits for the segment writer
 * @param reserveBytes reserved disk space: half is a file that is deleted when the disk fills up, half is the
 *     free-space threshold for read-only mode; 0 disables both
 * @param preallocatesJournal whether all journal files are created at startup; otherwise they are added as data arrives
 * @param copyMinLagBytes the lag from which a replica copies committed entries to its segments, bypassing the journal;
 *     0 for never
 * @param journalCount journals per directory. Each has the files above, and they share the other limits.
 */
public record LogStoreSettings(
        int journalFileBytes,
        int journalFiles,
        SegmentSettings segments,
        long queueBytes,
        long memoryBytes,
        long reserveBytes,
        boolean preallocatesJournal,
        long copyMinLagBytes,
        JournalCount journalCount) {
    /**
     * An estimate of the journal space that one idle group occupies after a checkpoint. An empty group with eight
     * no-ops, five voters and the longest topic name takes twice as much.
     */
    public static final int JOURNAL_BYTES_PER_GROUP = 512;

    private static final long DEFAULT_RESERVE_BYTES = 64L << 20;
    private static final long DEFAULT_COPY_MIN_LAG_BYTES = 16L << 20;
    private static final int DIRTY_BYTES_DIVISOR = 8;
    private static final int DIRECT_FRAME_DIVISOR = 64;
    private static final int DIRECT_GROUP_DIVISOR = 8;

    /** Allowance for the state store, connections and jars. Failing at startup is better than running out later. */
    private static final int OTHER_FILES = 256;

    /** 4 files of 64 MiB. */
    public static final LogStoreSettings DEFAULT = new LogStoreSettings(64 << 20, 4, SegmentSettings.DEFAULT);

    public LogStoreSettings {
        if (queueBytes < 1 || memoryBytes < 1 || reserveBytes < 0) {
            throw new IllegalArgumentException("log store settings out of range: queue " + queueBytes + ", memory "
                    + memoryBytes + ", reserve " + reserveBytes + " bytes");
        }
    }

    /** With one preallocated journal. */
    public LogStoreSettings(
            int journalFileBytes,
            int journalFiles,
            SegmentSettings segments,
            long queueBytes,
            long memoryBytes,
            long reserveBytes) {
        this(
                journalFileBytes,
                journalFiles,
                segments,
                queueBytes,
                memoryBytes,
                reserveBytes,
                true,
                DEFAULT_COPY_MIN_LAG_BYTES,
                JournalCount.ONE);
    }

    /** With a queue of at most 256 MiB, 128 MiB of entries in memory and 64 MiB in reserve. */
    public LogStoreSettings(int journalFileBytes, int journalFiles, SegmentSettings segments) {
        this(journalFileBytes, journalFiles, segments, 256L << 20, 128L << 20, DEFAULT_RESERVE_BYTES);
    }

    /**
     * The groups that one directory can hold: a checkpoint copies the state of each, which may take a quarter of a
     * journal. More journals do not raise the limit, since groups never move and may all be in the first.
     */
    public long maxGroups() {
        return journalBytes() / 4 / JOURNAL_BYTES_PER_GROUP;
    }

    public LogStoreSettings withPreallocatedJournal(boolean enabled) {
        return new LogStoreSettings(
                journalFileBytes,
                journalFiles,
                segments,
                queueBytes,
                memoryBytes,
                reserveBytes,
                enabled,
                copyMinLagBytes,
                journalCount);
    }

    public LogStoreSettings withCopyMinLagBytes(long bytes) {
        return new LogStoreSettings(
                journalFileBytes,
                journalFiles,
                segments,
                queueBytes,
                memoryBytes,
                reserveBytes,
                preallocatesJournal,
                bytes,
                journalCount);
    }

    public LogStoreSettings withJournalCount(JournalCount count) {
        return new LogStoreSettings(
                journalFileBytes,
                journalFiles,
                segments,
                queueBytes,
                memoryBytes,
                reserveBytes,
                preallocatesJournal,
                copyMinLagBytes,
                count);
    }

    /** The disk space of one journal. */
    public long journalBytes() {
        return (long) journalFiles * journalFileBytes;
    }

    /** Limit on unfinished copies. They count toward the write queue, and must not congest it by themselves. */
    public long maxCopyBytes() {
        return queueBytes / 4;
    }

    /** Limit on a directory's dirty segment data; small, because a checkpoint that flushes it delays the journals. */
    public long maxDirtyBytes() {
        return journalBytes() / DIRTY_BYTES_DIVISOR;
    }

    /** Minimum frame size for direct-to-segment writes. */
    public long minDirectFrameBytes() {
        return journalFileBytes / DIRECT_FRAME_DIVISOR;
    }

    /** Minimum bytes of one group in such a frame; below that, the extra fsync costs more than it saves. */
    public long minDirectGroupBytes() {
        return minDirectFrameBytes() / DIRECT_GROUP_DIVISOR;
    }

    /** Limit on a group's direct-to-segment bytes since its last checkpoint, which recovery has to read. */
    public long maxDirectBytes() {
        return journalFileBytes;
    }

    /** Divides the broker-wide limits among the directories. */
    LogStoreSettings shareOf(int directories) {
        // The queue limit is not divided: one directory may receive all writes, and an overflow is fatal.
        return new LogStoreSettings(
                journalFileBytes,
                journalFiles,
                segments.shareOf(directories),
                queueBytes,
                Math.max(1, memoryBytes / directories),
                reserveBytes,
                preallocatesJournal,
                copyMinLagBytes,
                journalCount);
    }

    /**
     * The descriptors that the logs may hold at most: the cached files, or those that await an fsync, and the first
     * journal of each directory. Further journals reduce the files that may await an fsync.
     *
     * @param allowed the limit of the process
     */
    public long maxFileDescriptors(long allowed, int directories) {
        return Math.max(segments.maxOpenFiles(), allowed / 2) + (long) journalFiles * directories;
    }

    /**
     * @param directories number of directories that the process opens with these settings
     * @param journals number of journals in each
     */
    public void requireFileDescriptors(FileIo io, int directories, int journals) throws IOException {
        long perDirectory = segments.maxOpenFiles() + (long) journalFiles * journals;
        long needed = perDirectory * directories + OTHER_FILES;
        long allowed = io.maxOpenFiles();
        if (allowed < needed) {
            throw new IOException("This process may open " + allowed + " files and needs " + needed
                    + ". Raise the limit: ulimit -n " + 4 * needed
                    + " in the shell that starts the broker, or LimitNOFILE="
                    + 4 * needed + " in its service.");
        }
    }
}
