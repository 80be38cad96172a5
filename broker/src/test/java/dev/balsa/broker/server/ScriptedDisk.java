package dev.balsa.broker.server;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.ForwardingFileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** The real file system, with injectable disk-full errors, fsync failures and fsync stalls. */
final class ScriptedDisk extends ForwardingFileIo {
    private final AtomicInteger stateSpaceChecks = new AtomicInteger();
    private volatile boolean full;
    private volatile long freeBytes = Long.MAX_VALUE;
    private volatile @Nullable Path failingSyncs;
    private volatile @Nullable CountDownLatch hanging;
    private volatile Duration syncDelay = Duration.ZERO;

    ScriptedDisk() {
        super(new NioFileIo());
    }

    /** Sets whether writes that grow a file fail. */
    void full(boolean now) {
        full = now;
    }

    /** Limits the free space that the disk reports. Writes still succeed. */
    void reportFree(long bytes) {
        freeBytes = bytes;
    }

    /** Returns how often the state database has asked for the free space, which it does before each flush. */
    int stateSpaceChecks() {
        return stateSpaceChecks.get();
    }

    /** Makes every fsync under this directory fail. */
    void failSyncs(Path below) {
        failingSyncs = below;
    }

    /** Blocks fsyncs until {@link #release}. */
    void hang() {
        hanging = new CountDownLatch(1);
    }

    /** Adds a delay to every fsync until {@link #release}. */
    void delaySyncs(Duration delay) {
        syncDelay = delay;
    }

    void release() {
        syncDelay = Duration.ZERO;
        CountDownLatch waiting = hanging;
        hanging = null;
        if (waiting != null) {
            waiting.countDown();
        }
    }

    private void sync(Path path) throws IOException {
        long endNanos = System.nanoTime() + syncDelay.toNanos();
        while (endNanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(endNanos - System.nanoTime());
        }
        CountDownLatch waiting = hanging;
        if (waiting != null) {
            try {
                waiting.await();
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
        }
        Path failing = failingSyncs;
        if (failing != null && path.startsWith(failing)) {
            throw new IOException("Input/output error");
        }
    }

    @Override
    protected FileHandle wrap(Path path, FileHandle file) {
        return new ForwardingFileHandle(file) {
            @Override
            public void write(ByteBuffer source, long position) throws IOException {
                if (full && position + source.remaining() > size()) {
                    throw new IOException("No space left on device");
                }
                super.write(source, position);
            }

            @Override
            public void force() throws IOException {
                sync(path);
                super.force();
            }
        };
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        sync(directory);
        super.syncDirectory(directory);
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
        if (directory.endsWith("state")) {
            stateSpaceChecks.incrementAndGet();
        }
        return full ? 0 : Math.min(freeBytes, super.usableBytes(directory));
    }
}
