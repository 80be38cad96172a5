package dev.balsa.log.segment;

import dev.balsa.log.SegmentSettings;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import java.io.IOException;
import java.util.concurrent.atomic.LongAdder;

/**
 * Resources shared by all segmented logs of a data directory, so that thousands of logs stay cheap: open files, I/O
 * buffers and cached indexes. Thread-safe.
 */
public final class SegmentPool implements AutoCloseable {
    /** The writes to different logs that can run at once without allocating a buffer, beside the segment writer's. */
    public static final int PARALLEL_WRITES = 8;

    private static final int READ_BUFFER_BYTES = 256 << 10;
    private static final int SPARE_READ_BUFFERS = 8;

    private static final int MIN_WRITE_BUFFER_BYTES = 64 << 10;
    private static final int MAX_WRITE_BUFFER_BYTES = 1 << 20;
    /** A write buffer is this many times smaller than the buffer memory, but at least a quarter of its maximum. */
    private static final int WRITE_BUFFER_DIVISOR = 16;

    private static final int LAST_BLOCKS_DIVISOR = 8;

    final FileIo io;
    final SegmentSettings settings;
    final OpenFiles files;
    final IndexCache indexes;
    final BufferPool readBuffers;

    final FetchBufferPool fetchBuffers;
    final BufferPool writeBuffers;
    final LastBlocks lastBlocks;
    final LongAdder directIoBytes = new LongAdder();

    final UnforcedLogs unforced;

    /** Creates a pool in which any number of logs may have unsynced bytes. */
    public SegmentPool(FileIo io, SegmentSettings settings) {
        this(io, settings, Long.MAX_VALUE);
    }

    /** @param maxUnforcedLogs the number of logs with unsynced bytes above which {@link #forceExcess} acts */
    public SegmentPool(FileIo io, SegmentSettings settings, long maxUnforcedLogs) {
        this.io = io;
        this.unforced = new UnforcedLogs(maxUnforcedLogs);
        this.settings = settings;
        this.fetchBuffers = new FetchBufferPool(settings.bufferBytes());
        this.readBuffers = BufferPool.direct(READ_BUFFER_BYTES, SPARE_READ_BUFFERS);
        this.writeBuffers = newWriteBuffers(settings);
        this.lastBlocks = new LastBlocks(settings.bufferBytes() / LAST_BLOCKS_DIVISOR / FileIo.BLOCK_BYTES);
        this.files = new OpenFiles(io, settings.maxOpenFiles());
        this.indexes = new IndexCache(settings.indexCacheBytes());
    }

    private SegmentPool(SegmentPool shared) {
        this.io = shared.io;
        this.settings = shared.settings;
        this.files = shared.files;
        this.indexes = shared.indexes;
        this.readBuffers = shared.readBuffers;
        this.lastBlocks = shared.lastBlocks;
        this.fetchBuffers = shared.fetchBuffers;
        this.writeBuffers = newWriteBuffers(settings);
        this.unforced = new UnforcedLogs(shared.unforced.limit());
    }

    private static BufferPool newWriteBuffers(SegmentSettings settings) {
        int maxWriteBytes = Math.clamp(
                settings.bufferBytes() / WRITE_BUFFER_DIVISOR, MAX_WRITE_BUFFER_BYTES / 4, MAX_WRITE_BUFFER_BYTES);
        int writeBytes = Math.clamp(settings.segmentBytes(), MIN_WRITE_BUFFER_BYTES, maxWriteBytes);
        return BufferPool.direct(writeBytes & -FileIo.BLOCK_BYTES, PARALLEL_WRITES + 1);
    }

    /**
     * Returns a pool for logs that another thread writes. It has its own write buffers and its own limit on unsynced
     * logs, and shares the rest. Closing either pool closes the files of both.
     */
    public SegmentPool forAnotherWriter() {
        return new SegmentPool(this);
    }

    /**
     * Frees file descriptors by syncing the least recently written logs, if too many have unsynced bytes. No other
     * thread may be writing to a log of this pool.
     */
    public void forceExcess(ParallelIo syncs) throws IOException {
        unforced.forceExcess(syncs);
    }

    /** The bytes of entries that were written with direct I/O. */
    public long directIoBytes() {
        return directIoBytes.sum();
    }

    /** Closes every file. Close the pool's logs first. */
    @Override
    public void close() throws IOException {
        files.close();
    }
}
