package dev.balsa.log.segment;

import dev.balsa.log.SegmentSettings;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The directory of an open log and its resources in the shared pool. They are keyed by this object as well as the path,
 * so that a later log at the same path never sees stale files or indexes. Thread-safe.
 */
final class SegmentDirectory {
    final SegmentPool pool;
    final FileIo io;
    final SegmentSettings settings;
    private final Path path;
    private volatile boolean closed;

    final Leftovers leftovers = new Leftovers(this);

    /**
     * Whether crash leftovers may hold entries that the journal references. They are kept even if a later record
     * discards them, since that record may exist only in the page cache. Writer only.
     */
    boolean keepsDirectEntries;

    /** Whether written data is expected to be read, and should stay in the page cache. */
    volatile boolean servesReaders = true;

    /** Whether so much waits for the writer that it should not wait for the disk in each append. Writer only. */
    boolean hasBacklog;

    /** The file of the active segment, which the writer and tailing consumers use. */
    volatile @Nullable Path activePath;

    SegmentDirectory(SegmentPool pool, Path path) {
        this.pool = pool;
        this.io = pool.io;
        this.settings = pool.settings;
        this.path = path;
    }

    Path path() {
        return path;
    }

    Path log(long number) {
        return SegmentNames.log(path, number);
    }

    Path index(long number) {
        return SegmentNames.index(path, number);
    }

    Path manifest() {
        return SegmentNames.manifest(path);
    }

    /** Opens an existing file, or uses it if it is open already. */
    OpenFiles.Lease lease(Path file) throws IOException {
        return invalidateIfClosed(pool.files.lease(this, file));
    }

    /** As {@link #lease}, for writes with direct I/O. */
    OpenFiles.Lease leaseDirect(Path file) throws IOException {
        return invalidateIfClosed(pool.files.leaseDirect(this, file));
    }

    /** Whether large writes should use direct I/O, since no reader is expected. */
    boolean prefersDirectIo() {
        return !servesReaders;
    }

    private OpenFiles.Lease invalidateIfClosed(OpenFiles.Lease lease) throws IOException {
        if (closed) {
            // A reader that raced with close() must not leak its file into the pool.
            pool.files.invalidateAll(this);
        }
        return lease;
    }

    OpenFiles.Lease create(Path file) throws IOException {
        return pool.files.create(this, file);
    }

    /** Evicts an fsynced file from the page cache unless readers are expected. */
    void onForced(FileHandle file) throws IOException {
        if (!servesReaders) {
            file.dropPageCache();
        }
    }

    void delete(Path file) throws IOException {
        pool.files.invalidate(this, file);
        io.delete(file);
    }

    @Nullable
    SparseIndex cachedIndex(ClosedSegment segment) {
        return pool.indexes.get(this, segment);
    }

    void cacheIndex(ClosedSegment segment, SparseIndex index) {
        pool.indexes.put(this, segment, index);
        if (closed) {
            pool.indexes.invalidateAll(this);
        }
    }

    void invalidateIndex(Path log) {
        pool.indexes.invalidate(this, log);
    }

    boolean isClosed() {
        return closed;
    }

    /** Removes this log's resources from the pool. Outstanding leases stay valid. */
    void close() throws IOException {
        closed = true;
        pool.indexes.invalidateAll(this);
        pool.files.invalidateAll(this);
    }
}
