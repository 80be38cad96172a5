package dev.balsa.log.journal;

import java.io.IOException;
import java.util.List;

/**
 * Appends to the write-ahead journal, one frame and one fsync per call. Frames are numbered by log sequence number
 * (LSN). One thread appends; one other may use {@link #release}, {@link #recycleFreed}, {@link #preallocateSpare} and
 * the counters.
 *
 * <p>An exception from {@link #append} is fatal. Never retry: after a failed fsync the kernel may mark unwritten pages
 * clean.
 */
public final class Journal implements AutoCloseable {
    /** The {@link #fill} ratio at which a checkpoint starts. */
    public static final double CHECKPOINT_FILL = 0.5;

    private static final long[] NO_GROUPS = {};
    /** 1/n of the largest frame is reserved for group lists and record headers. */
    private static final int OVERHEAD_DIVISOR = 16;
    /** Once 1/n of the current file is used and spares are low, preallocation is no longer throttled. */
    private static final int URGENT_SPARE_DIVISOR = 4;

    /** A journal that grows on demand allocates this many bytes for each one written. */
    private static final int GROWTH_FACTOR = 4;
    /**
     * It needs spares once 1/n of the current file is used: an entry may take half, and a quarter is reserved.
     */
    private static final int FIRST_SPARE_DIVISOR = 8;
    /** 1/n of the last file is reserved for checkpoints. */
    private static final int CHECKPOINT_RESERVE_DIVISOR = 4;

    private final JournalFiles files;
    private final FrameWriter writer;

    private JournalFile current;
    private int nextBlock;
    private long nextLsn;
    private long durableLsn;
    private long[] previousGroups;

    private volatile JournalCounters counters = JournalCounters.NONE;
    private volatile long usedBlocksInCurrent;
    private volatile long position;
    private volatile boolean isWriteWaiting;

    /** Begins at a free block; everything before {@code nextLsn} is durable. */
    Journal(
            JournalFiles files,
            FrameWriter writer,
            JournalFile current,
            int nextBlock,
            long nextLsn,
            long[] previousGroups) {
        this.files = files;
        this.writer = writer;
        this.current = current;
        this.nextBlock = nextBlock;
        this.nextLsn = nextLsn;
        this.durableLsn = nextLsn - 1;
        // The last frame is the seal that recovery wrote; the next recovery may reuse its number.
        this.position = nextLsn - 2;
        this.previousGroups = previousGroups;
        this.usedBlocksInCurrent = usedBlocks();
    }

    /** Bytes that a frame's list of groups takes in its body. */
    public int groupsSize(int groupCount) {
        return RecordCodec.groupsSize(groupCount, previousGroups.length);
    }

    public static int sizeOf(JournalRecord record) {
        return RecordCodec.size(record);
    }

    /** The largest body that fits into a regular file together with a seal. A larger one may get a larger file. */
    public int maxBodyBytes() {
        return (files.blocksPerFile() - 1) * JournalBlock.PAYLOAD_BYTES;
    }

    /** The entry bytes that a frame of {@link #maxBodyBytes} can hold. */
    public int maxEntryBytes() {
        return maxBodyBytes() - maxBodyBytes() / OVERHEAD_DIVISOR - JournalBlock.BYTES / 4;
    }

    /** The largest body currently allowed for this kind of frame; 0 if there is no space. */
    public int capacity(FramePriority use) {
        int left = Math.min(maxBodyBytes(), (current.blockCount() - nextBlock) * JournalBlock.PAYLOAD_BYTES);
        int leftBeforeCheckpoints = Math.max(0, left - maxBodyBytes() / CHECKPOINT_RESERVE_DIVISOR);
        int spares = files.spareCount();
        return switch (use) {
            // Without a spare the current file is the reserve, unless files are still being preallocated, as at
            // startup.
            case DATA ->
                spares > 1 ? maxBodyBytes() : spares == 1 ? left : files.isComplete() ? 0 : leftBeforeCheckpoints;
            case CONTROL -> spares > 0 ? maxBodyBytes() : leftBeforeCheckpoints;
            case CHECKPOINT -> maxBodyBytes();
        };
    }

    /** Returns the number of the last durable frame, not counting this start's seal. No crash lowers it. Any thread. */
    public long position() {
        return position;
    }

    public long nextLsn() {
        return nextLsn;
    }

    /** Fails if a file with needed frames is no longer in the directory. Any thread. */
    public void requireFiles() throws IOException {
        files.requireLiveFiles();
    }

    /** Fsyncs the current file without writing a frame. */
    public void force() throws IOException {
        writer.force();
    }

    /**
     * Writes one frame and fsyncs it.
     *
     * @param groups ids of the groups that have records in the frame
     * @param bodyBytes total size of the records and the group list; within {@link #capacity}, unless that is
     *     {@link #maxBodyBytes}
     * @return the frame's LSN
     */
    public long append(long[] groups, List<JournalRecord> records, int bodyBytes) throws IOException {
        int blocks = JournalBlock.blocksFor(bodyBytes);
        if (blocks > current.blockCount() - nextBlock) {
            current = files.take(nextLsn, blocks);
            nextBlock = 0;
        }
        long lsn = nextLsn;
        boolean catalog = records.stream().anyMatch(JournalRecord::isCatalog);
        writer.begin(
                current,
                nextBlock,
                new JournalBlock.FrameHeader(
                        current.generation(), lsn, durableLsn, blocks, bodyBytes, catalog ? JournalBlock.CATALOG : 0));
        byte[] list = RecordCodec.encodeGroups(groups, previousGroups);
        writer.put(list, 0, list.length);
        for (JournalRecord record : records) {
            RecordCodec.encode(record, writer);
        }
        writer.end();
        writer.force();
        nextBlock += blocks;
        nextLsn = lsn + 1;
        durableLsn = lsn;
        position = lsn;
        previousGroups =
                RecordCodec.groupsSize(0, groups.length) > maxBodyBytes() / OVERHEAD_DIVISOR ? NO_GROUPS : groups;
        usedBlocksInCurrent = usedBlocks();
        counters = counters.plusFrame(bodyBytes, (long) blocks * JournalBlock.BYTES);
        if (bodyBytes > maxBodyBytes()) {
            // Proves the frame durable. Recovery would otherwise copy it to a large file, for which there may be no
            // space.
            append(NO_GROUPS, List.of(), groupsSize(0));
        }
        return lsn;
    }

    /** Counts a large file like a regular one with as many free blocks. */
    private int usedBlocks() {
        return files.blocksPerFile() - (current.blockCount() - nextBlock);
    }

    /** Records whether a write waits for capacity, which a journal that grows on demand must then add. */
    public void setWriteWaiting(boolean isWaiting) {
        isWriteWaiting = isWaiting;
    }

    /** Whether a write waits for a spare file. */
    public boolean isSpareAwaited() {
        return isWriteWaiting && isLowOnSpares();
    }

    /** First frame of the file that is being written. */
    public long currentFirstLsn() {
        return files.currentFirstLsn();
    }

    /** Fraction of the configured capacity that holds live frames; above 1 if files had to be added. */
    public double fill() {
        double blocks = (files.liveCount() - 1.0) * files.blocksPerFile() + usedBlocksInCurrent;
        return blocks / ((double) files.blocksPerFile() * files.targetCount());
    }

    /** Whether data can fill another file before a checkpoint has to free one. */
    public boolean hasFilesToFill() {
        return files.liveCount() + 2 < files.targetCount();
    }

    /** Whether no spare file is available for data. */
    public boolean isLowOnSpares() {
        return files.spareCount() <= 1;
    }

    /** Free bytes in the existing files. */
    public long freeBytes() {
        long blocks = files.blocksPerFile() * (1L + files.spareCount()) - usedBlocksInCurrent;
        return blocks * JournalBlock.PAYLOAD_BYTES;
    }

    /** Free bytes available to data; the last spare is reserved for control and checkpoint frames. */
    public long freeDataBytes() {
        return Math.max(0, freeBytes() - (long) files.blocksPerFile() * JournalBlock.PAYLOAD_BYTES);
    }

    /** Frees the files that hold only frames before {@code liveLsn}. The matching checkpoint record must be durable. */
    public boolean release(long liveLsn) {
        return files.release(liveLsn);
    }

    /** Turns freed files into spares; returns whether there were any. */
    public boolean recycleFreed() throws IOException {
        return files.prepareRecycled();
    }

    /** Whether there are fewer files than configured, so that {@link #preallocateSpare} has work. */
    public boolean lacksSpare() {
        return files.needsMoreFiles();
    }

    /**
     * Whether the bytes written since startup justify another file, for a journal that grows on demand. It stays far
     * enough ahead that checkpoints start no earlier than in a preallocated journal.
     */
    public boolean hasDemandForSpare() {
        long fileBytes = (long) files.blocksPerFile() * JournalBlock.BYTES;
        return files.isPreallocating()
                || isSpareAwaited()
                || fileCount() <= GROWTH_FACTOR * counters.writtenBytes() / fileBytes
                || (isLowOnSpares() && usedBlocksInCurrent > files.blocksPerFile() / FIRST_SPARE_DIVISOR);
    }

    /** Runs one bounded step of preallocating a spare file; returns the bytes written. */
    public long preallocateSpare() throws IOException {
        return files.preallocateStep();
    }

    /** Deletes a partly preallocated spare; returns false if there is none. */
    public boolean abortPreallocation() throws IOException {
        return files.abortPreallocation();
    }

    /** Whether data writes may soon stall for lack of a spare. */
    public boolean needsSpareSoon() {
        return isLowOnSpares()
                && (isWriteWaiting
                        || files.liveCount() > 1
                        || usedBlocksInCurrent > files.blocksPerFile() / URGENT_SPARE_DIVISOR);
    }

    public JournalCounters counters() {
        return counters;
    }

    public int fileCount() {
        return files.liveCount() + files.spareCount();
    }

    public int liveFileCount() {
        return files.liveCount();
    }

    @Override
    public void close() throws IOException {
        previousGroups = NO_GROUPS;
        writer.close();
        files.close();
    }
}
