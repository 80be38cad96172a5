package dev.balsa.log;

/**
 * Settings for segments and their shared pool.
 *
 * @param segmentBytes a segment with at least one record rolls before it would exceed this size
 * @param indexIntervalBytes minimum distance between sparse index rows
 * @param maxOpenFiles open files cached per pool; files being read or awaiting fsync may exceed it, the latter up
 *     to half of the process's limit
 * @param indexCacheBytes memory per pool for the indexes of closed segments
 * @param indexFlushBytes growth of the active segment after which its index file is rewritten; bounds the recovery scan
 * @param bufferBytes direct memory per pool for the buffers of fetches; the buffers for writes are sized in
 *     proportion to it
 */
public record SegmentSettings(
        long segmentBytes,
        int indexIntervalBytes,
        int maxOpenFiles,
        int indexCacheBytes,
        long indexFlushBytes,
        int bufferBytes) {
    private static final int DIRECT_APPEND_DIVISOR = 512;
    private static final int MIN_DIRECT_APPEND_BYTES = 1 << 10;

    public static final SegmentSettings DEFAULT = new SegmentSettings(128L << 20, 16 << 10);

    public SegmentSettings {
        if (segmentBytes < 1
                || indexIntervalBytes < 1
                || maxOpenFiles < 1
                || indexCacheBytes < 0
                || indexFlushBytes < 1
                || bufferBytes < 1 << 20) {
            throw new IllegalArgumentException(
                    "segment settings out of range: " + segmentBytes + ", " + indexIntervalBytes + ", " + maxOpenFiles
                            + ", " + indexCacheBytes + ", " + indexFlushBytes + ", " + bufferBytes);
        }
    }

    /**
     * Uses 2,048 open files, a 16 MiB index cache and an index file that lags by at most 8 MiB. With more active
     * partitions than open files, a third of the appends must reopen their file.
     */
    public SegmentSettings(long segmentBytes, int indexIntervalBytes) {
        this(segmentBytes, indexIntervalBytes, 2_048, 16 << 20, 8 << 20, 16 << 20);
    }

    /** Returns these settings with other sizes of the index cache and the buffers. */
    public SegmentSettings withMemory(int cacheBytes, int directBytes) {
        return new SegmentSettings(
                segmentBytes, indexIntervalBytes, maxOpenFiles, cacheBytes, indexFlushBytes, directBytes);
    }

    /**
     * The size from which an append to a log without readers uses direct I/O: 256 KiB by default. The writer waits for
     * the disk in each such append, which would make many small ones slow.
     */
    public long minDirectAppendBytes() {
        return Math.max(segmentBytes / DIRECT_APPEND_DIVISOR, MIN_DIRECT_APPEND_BYTES);
    }

    /** Divides the open-file and cache limits equally among the pools. */
    SegmentSettings shareOf(int pools) {
        return new SegmentSettings(
                segmentBytes,
                indexIntervalBytes,
                Math.max(1, maxOpenFiles / pools),
                indexCacheBytes / pools,
                indexFlushBytes,
                bufferBytes);
    }
}
