package dev.balsa.log.segment;

import dev.balsa.log.io.FileIo;
import java.io.IOException;

/**
 * Resources shared by all segmented logs of a data directory, so that thousands of logs stay cheap: open files, I/O
 * buffers and cached indexes. Thread-safe.
 */
public final class SegmentPool implements AutoCloseable {
    private static final int READ_BUFFER_BYTES = 256 << 10;
    private static final int SPARE_READ_BUFFERS = 8;

    /** The consumer's default fetch size per partition. */
    private static final int FETCH_BUFFER_BYTES = 1 << 20;

    private static final int SPARE_FETCH_BUFFERS = 8;
    private static final int MIN_WRITE_BUFFER_BYTES = 64 << 10;
    private static final int MAX_WRITE_BUFFER_BYTES = 1 << 20;
    private static final int SPARE_WRITE_BUFFERS = 2;

    final FileIo io;
    final SegmentSettings settings;
    final OpenFiles files;
    final IndexCache indexes;
    final BufferPool readBuffers = BufferPool.direct(READ_BUFFER_BYTES, SPARE_READ_BUFFERS);

    /** Buffers for fetch responses. */
    final BufferPool fetchBuffers = BufferPool.heap(FETCH_BUFFER_BYTES, SPARE_FETCH_BUFFERS);

    final BufferPool writeBuffers;

    public SegmentPool(FileIo io, SegmentSettings settings) {
        this.io = io;
        this.settings = settings;
        int writeBytes = Math.clamp(settings.segmentBytes(), MIN_WRITE_BUFFER_BYTES, MAX_WRITE_BUFFER_BYTES);
        this.writeBuffers = BufferPool.direct(writeBytes & -FileIo.BLOCK_BYTES, SPARE_WRITE_BUFFERS);
        this.files = new OpenFiles(io, settings.maxOpenFiles());
        this.indexes = new IndexCache(settings.indexCacheBytes());
    }

    /** Closes every file. Close the pool's logs first. */
    @Override
    public void close() throws IOException {
        files.close();
    }
}
