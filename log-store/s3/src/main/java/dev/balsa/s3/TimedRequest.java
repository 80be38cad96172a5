package dev.balsa.s3;

import dev.balsa.log.io.ObjectStore;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Aborts a request that makes no progress. HttpURLConnection has no write timeout, so the request runs on a virtual
 * thread, whose socket an interrupt closes. Unlike the SDK's own timeouts, this never interrupts a read of the content,
 * which would close a segment's file for all its users.
 */
final class TimedRequest implements AutoCloseable {
    private static final int YIELD_BYTES = 256 << 10;

    private interface Access<T> {
        T run() throws IOException;
    }

    private final Duration timeout;
    private volatile long deadlineNanos;

    // Guarded by this.
    private final List<InputStream> opened = new ArrayList<>();
    private @Nullable IOException contentError;
    private boolean isEnded;

    TimedRequest(Duration timeout) {
        this.timeout = timeout;
    }

    /** @param bytes the size of a copy, which extends the timeout */
    <T> T run(long bytes, Callable<T> request) throws IOException, ExecutionException, TimeoutException {
        extendDeadline(bytes);
        FutureTask<T> result = new FutureTask<>(request);
        Thread thread = Thread.ofVirtual().name("balsa-s3-request").start(result);
        try {
            while (!thread.join(Duration.ofNanos(Math.min(timeout.toNanos(), deadlineNanos - System.nanoTime())))) {
                if (System.nanoTime() - deadlineNanos >= 0) {
                    throw new TimeoutException();
                }
            }
            requireActive();
            return result.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted during a request to the object store");
        } finally {
            synchronized (this) {
                isEnded = true;
            }
            thread.interrupt();
        }
    }

    /** Returns exactly {@code sizeBytes} of an upload's content. Reading it counts as progress. */
    InputStream open(ObjectStore.Content content, long sizeBytes) {
        try {
            return access(() -> {
                opened.add(content.open());
                return new Body(opened.getLast(), sizeBytes);
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Restarts the timeout, because a part of a download has arrived. */
    void onProgress() {
        extendDeadline(0);
    }

    private synchronized <T> T access(Access<T> content) throws IOException {
        requireActive();
        try {
            return content.run();
        } catch (IOException e) {
            contentError = e;
            throw e;
        }
    }

    private synchronized void requireActive() throws IOException {
        if (contentError != null) {
            throw contentError;
        } else if (isEnded) {
            throw new InterruptedIOException("the request has been aborted");
        }
    }

    private void extendDeadline(long bytes) {
        deadlineNanos =
                System.nanoTime() + ObjectStore.timeoutFor(bytes, timeout).toNanos();
    }

    @Override
    public synchronized void close() throws IOException {
        for (InputStream in : opened) {
            in.close();
        }
    }

    private final class Body extends InputStream {
        private final InputStream in;
        private final long sizeBytes;
        private long position;

        Body(InputStream in, long sizeBytes) {
            // The SDK reads a few kilobytes at a time.
            this.in = new BufferedInputStream(in, Math.clamp(sizeBytes, 1, 64 << 10));
            this.sizeBytes = sizeBytes;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        @SuppressWarnings("ThreadPriorityCheck")
        public int read(byte[] target, int offset, int length) throws IOException {
            if (position == sizeBytes) {
                return -1;
            }
            // Virtual threads are not preempted, and on a fast link an upload never waits for its socket.
            if (position / YIELD_BYTES != (position + length) / YIELD_BYTES) {
                Thread.yield();
            }
            return access(() -> {
                int count = in.read(target, offset, (int) Math.min(length, sizeBytes - position));
                if (count < 0) {
                    throw new EOFException("the content is shorter than " + sizeBytes + " bytes");
                }
                position += count;
                extendDeadline(position < sizeBytes ? 0 : sizeBytes);
                return count;
            });
        }
    }
}
