package dev.balsa.log.directory;

import dev.balsa.log.io.DiskFull;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Makes the store read-only before the disk is full, and reserves space for writes already accepted. The reserve is a
 * zero-filled file, deleted on a disk-full error and recreated when space is plentiful. Reported free space ignores
 * quotas, so after such an error only a successful write proves that space is back. Background thread only, except for
 * {@link #isReadOnly}.
 */
public final class SpaceReserve {
    static final String NAME = "balsa.reserve";

    private static final long CHECK_INTERVAL_NANOS = 250_000_000L;
    private static final long PROBE_RETRY_NANOS = 2_000_000_000L;
    private static final int STEP_BYTES = 4 << 20;
    /** Larger steps while read-only, since no other writes compete for the disk. */
    private static final int READ_ONLY_STEP_BYTES = 8 << 20;

    private final FileIo io;
    private final Path directory;
    private final Path path;
    private final long reserveBytes;

    private @Nullable FileHandle growing;
    private long writtenBytes;
    private boolean isAllocated;
    private boolean hasChecked;
    private boolean needsProbe;
    private long nextCheckNanos;
    private long nextProbeNanos;
    private volatile boolean readOnly;

    /** @param reserveBytes size of the file, and also the free-space threshold for read-only mode; 0 disables both */
    public SpaceReserve(FileIo io, Path directory, long reserveBytes) {
        this.io = io;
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

    /** Thread-safe. */
    public boolean isReadOnly() {
        return readOnly;
    }

    /** Enters read-only mode and deletes the reserve, so that accepted writes can complete. */
    public void onDiskFull(long nowNanos) throws IOException {
        readOnly = true;
        needsProbe = true;
        nextProbeNanos = nowNanos + PROBE_RETRY_NANOS;
        stopGrowing();
        isAllocated = false;
        io.delete(path);
    }

    /** Checks free space if due; returns nanoseconds until the next check. */
    public long step(long nowNanos) throws IOException {
        if (reserveBytes == 0 && !readOnly) {
            return Long.MAX_VALUE;
        }
        long wait = nextCheckNanos - nowNanos;
        if (hasChecked && wait > 0 && wait <= CHECK_INTERVAL_NANOS) {
            return wait;
        }
        if (!hasChecked) {
            hasChecked = true;
            isAllocated = sizeOnDisk() >= reserveBytes;
        }
        check(io.usableBytes(directory), nowNanos);
        nextCheckNanos = nowNanos + CHECK_INTERVAL_NANOS;
        return CHECK_INTERVAL_NANOS;
    }

    private void check(long usableBytes, long nowNanos) throws IOException {
        if (usableBytes < reserveBytes) {
            readOnly = true;
            stopGrowing();
        } else if (!isAllocated && (growing != null || canAllocate(usableBytes, nowNanos))) {
            // One step per check, to leave disk bandwidth to a starting broker.
            grow(nowNanos);
        } else if (!isAllocated && usableBytes < 2 * reserveBytes) {
            // The reserve is missing and there is no space to recreate it.
            readOnly = true;
        } else if (isAllocated && usableBytes >= reserveBytes + reserveBytes / 2) {
            // Hysteresis: with one threshold the mode would flap with every deleted segment.
            readOnly = false;
        }
    }

    private boolean canAllocate(long usableBytes, long nowNanos) {
        return usableBytes >= 3 * reserveBytes && (!needsProbe || nowNanos - nextProbeNanos >= 0);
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
        stopGrowing();
    }
}
