package dev.balsa.log.directory;

import dev.balsa.log.io.DiskFull;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes the store read-only before the disk is full, and reserves space for writes already accepted. The reserve is a
 * zero-filled file, deleted on a disk-full error and recreated when space is plentiful. Reported free space ignores
 * quotas, so after such an error only a successful write proves that space is back. Thread-safe: the background
 * threads of all journals call {@link #step} and {@link #onDiskFull}, which block; the queries never wait for the disk.
 */
public final class SpaceReserve {
    static final String NAME = "balsa.reserve";

    private static final long CHECK_INTERVAL_NANOS = 250_000_000L;
    private static final long PROBE_RETRY_NANOS = 2_000_000_000L;
    /** Near the threshold, busy writers could otherwise take the remaining space between two checks. */
    private static final long NEAR_CHECK_INTERVAL_NANOS = 5_000_000L;

    private static final int NEAR_FACTOR = 32;
    private static final int STEP_BYTES = 4 << 20;
    /** Larger steps while read-only, since no other writes compete for the disk. */
    private static final int READ_ONLY_STEP_BYTES = 8 << 20;

    /** Room for a large entry in the journal and in its segment, and for one that blocks a control entry. */
    private static final int LARGE_ENTRY_COPIES = 3;

    private static final long LARGE_ENTRY_EXPIRY_NANOS = 600_000_000_000L;

    private final FileIo io;
    private final Path directory;
    private final Path path;
    private final long reserveBytes;
    private final LongSupplier pendingBytes;

    /** Held during I/O, so it is not the monitor that event loops take. */
    private final Object fileLock = new Object();

    private @Nullable FileHandle growing;
    private long writtenBytes;
    private volatile boolean isAllocated;
    private boolean hasChecked;
    private volatile boolean needsProbe;
    private long nextCheckNanos;
    private long nextProbeNanos;
    private volatile boolean readOnly;
    private long measuredNanos;
    /** The largest of the recent large entries, or 0. It raises the threshold for read-only mode. */
    private volatile long largeEntryBytes;

    private volatile long largeEntryNanos;
    private volatile long usableBytes = Long.MAX_VALUE;

    /**
     * @param reserveBytes size of the file, and also the free-space threshold for read-only mode; 0 disables both
     * @param pendingBytes accepted entries that have yet to be written to segments; thread-safe
     */
    public SpaceReserve(FileIo io, Path directory, long reserveBytes, LongSupplier pendingBytes) {
        this.io = io;
        this.pendingBytes = pendingBytes;
        this.directory = directory;
        this.path = directory.resolve(NAME);
        this.reserveBytes = reserveBytes;
    }

    /**
     * Deletes the reserve if free space is low: recovery must write replayed entries and may need a new journal file.
     * The store then stays read-only until the reserve is restored.
     */
    public static void releaseForStartup(FileIo io, Path directory, long reserveBytes) throws IOException {
        if (reserveBytes > 0 && io.usableBytes(directory) < reserveBytes) {
            io.delete(directory.resolve(NAME));
        }
    }

    public boolean isReadOnly() {
        return readOnly;
    }

    /** Free bytes above the read-only threshold; {@link Long#MAX_VALUE} if unknown. */
    public long availableBytes() {
        long usable = usableBytes;
        return readOnly
                ? 0
                : usable == Long.MAX_VALUE
                        ? usable
                        : Math.max(0, usable - pendingBytes.getAsLong() - reserveBytes - headroomBytes());
    }

    /** Whether more is free than a restart and the state database need. */
    public boolean hasSpaceForPriorityWrites() {
        return usableBytes >= reserveBytes / 2;
    }

    /**
     * Whether a follower can store the uncommitted records that block a control entry. Leaves the state database enough
     * to flush, which the deletion of segments waits for.
     */
    public boolean hasSpaceForBlockingEntries(long queuedBytes) {
        return usableBytes - queuedBytes - pendingBytes.getAsLong() - 2 * largeEntryBytes
                >= reserveBytes * 3 / 4 - (isAllocated ? reserveBytes : 0);
    }

    /**
     * Whether progress entries may be written. They stop well before priority writes do, and never release the file.
     */
    public boolean hasSpaceForProgressEntries(long queuedBytes) {
        return isAllocated && usableBytes - queuedBytes - pendingBytes.getAsLong() >= reserveBytes * 3 / 4;
    }

    /** Keeps headroom for entries of this size for a while, and enters read-only mode without it. */
    public synchronized void expectLargeEntry(int sizeBytes, long nowNanos) {
        largeEntryBytes = Math.max(largeEntryBytes, sizeBytes);
        largeEntryNanos = nowNanos;
        if (usableBytes - pendingBytes.getAsLong() - headroomBytes() < reserveBytes) {
            readOnly = true;
        }
    }

    public boolean hadLargeEntry(long withinNanos, MonotonicClock clock) {
        return largeEntryBytes > 0 && clock.nanos() - largeEntryNanos < withinNanos;
    }

    /** Whether some of the headroom for large entries is left. */
    public boolean hasHeadroom() {
        return largeEntryBytes > 0 && !needsProbe && usableBytes > reserveBytes;
    }

    private long headroomBytes() {
        return LARGE_ENTRY_COPIES * largeEntryBytes;
    }

    private synchronized void expireLargeEntry(long nowNanos) {
        if (nowNanos - largeEntryNanos > LARGE_ENTRY_EXPIRY_NANOS) {
            largeEntryBytes = 0;
        }
    }

    /** Enters read-only mode and deletes the reserve, so that accepted writes can complete. */
    public void onDiskFull(long nowNanos) throws IOException {
        synchronized (fileLock) {
            readOnly = true;
            needsProbe = true;
            nextProbeNanos = nowNanos + PROBE_RETRY_NANOS;
            stopGrowing();
            isAllocated = false;
            io.delete(path);
        }
    }

    /** Checks free space if due; returns nanoseconds until the next check. */
    public long step(long nowNanos) throws IOException {
        synchronized (fileLock) {
            // Another thread may have read the clock later, and taken the lock earlier.
            return checkIfDue(hasChecked && measuredNanos - nowNanos > 0 ? measuredNanos : nowNanos);
        }
    }

    private long checkIfDue(long nowNanos) throws IOException {
        if (reserveBytes == 0 && !readOnly) {
            return Long.MAX_VALUE;
        }
        long wait = nextCheckNanos - nowNanos;
        if (hasChecked && wait > 0 && wait <= CHECK_INTERVAL_NANOS) {
            if (usableBytes / NEAR_FACTOR < reserveBytes && nowNanos - measuredNanos >= NEAR_CHECK_INTERVAL_NANOS) {
                boolean isLow = measure(nowNanos) < reserveBytes;
                if (isLow) {
                    readOnly = true;
                }
            }
            return wait;
        }
        if (!hasChecked) {
            hasChecked = true;
            isAllocated = sizeOnDisk() >= reserveBytes;
        }
        check(measure(nowNanos), nowNanos);
        nextCheckNanos = nowNanos + CHECK_INTERVAL_NANOS;
        return CHECK_INTERVAL_NANOS;
    }

    /** Returns the space that is free once the accepted entries are in segments, without the headroom. */
    private long measure(long nowNanos) throws IOException {
        measuredNanos = nowNanos;
        usableBytes = io.usableBytes(directory);
        expireLargeEntry(nowNanos);
        return usableBytes - pendingBytes.getAsLong() - headroomBytes();
    }

    private void check(long freeBytes, long nowNanos) throws IOException {
        if (freeBytes < reserveBytes) {
            readOnly = true;
            stopGrowing();
            if (isAllocated && !hasSpaceForPriorityWrites()) {
                isAllocated = false;
                io.delete(path);
            }
        } else if (!isAllocated && (growing != null || canAllocate(freeBytes, nowNanos))) {
            // One step per check, to leave disk bandwidth to a starting broker.
            grow(nowNanos);
        } else if (!isAllocated && freeBytes < 2 * reserveBytes) {
            // The reserve is missing and there is no space to recreate it.
            readOnly = true;
        } else if (isAllocated && freeBytes >= reserveBytes + reserveBytes / 2) {
            // Hysteresis: with one threshold the mode would flap with every deleted segment.
            readOnly = false;
        }
    }

    private boolean canAllocate(long freeBytes, long nowNanos) {
        return freeBytes >= 3 * reserveBytes && (!needsProbe || nowNanos - nextProbeNanos >= 0);
    }

    private void grow(long nowNanos) throws IOException {
        try {
            FileHandle file = growing;
            if (file == null) {
                io.delete(path);
                file = io.create(path);
                growing = file;
                writtenBytes = 0;
            }
            long targetBytes = needsProbe ? reserveBytes + reserveBytes / 2 : reserveBytes;
            int bytes = (int) Math.min(readOnly ? READ_ONLY_STEP_BYTES : STEP_BYTES, targetBytes - writtenBytes);
            file.write(ByteBuffer.allocate(bytes), writtenBytes);
            writtenBytes += bytes;
            if (writtenBytes == targetBytes) {
                file.truncate(reserveBytes);
                stopGrowing();
                needsProbe = false;
                isAllocated = true;
            }
        } catch (IOException e) {
            DiskFull.rethrowUnlessFull(e);
            onDiskFull(nowNanos);
        }
    }

    private void stopGrowing() throws IOException {
        FileHandle file = growing;
        growing = null;
        if (file != null) {
            file.close();
        }
    }

    private long sizeOnDisk() throws IOException {
        if (!io.exists(path)) {
            return 0;
        }
        try (FileHandle file = io.open(path)) {
            return file.size();
        }
    }

    public void close() throws IOException {
        synchronized (fileLock) {
            stopGrowing();
        }
    }
}
