package dev.balsa.client.net;

/** Estimates the bytes that a connection transfers in a second, from its completed transfers. Thread-safe. */
public final class TransferWindow {
    static final int INITIAL_BYTES = 128 << 10;
    private static final int MIN_BYTES = 16 << 10;
    private static final int MAX_BYTES = 32 << 20;
    /** A burst passes a rate limiter at full speed, so a small transfer says little about a large one. */
    private static final int MAX_GROWTH = 4;
    /** A quicker transfer may have lacked data rather than bandwidth, so it never shrinks the window. */
    private static final long SLOW_MS = 1_500;

    private volatile int bytes = INITIAL_BYTES;
    private long completedBytes;

    /** The start of a transfer. */
    public record Start(long atMs, long completedBytes) {}

    TransferWindow() {}

    /** Returns the estimate, from 16 KiB to 32 MiB. */
    public int bytes() {
        return bytes;
    }

    public synchronized Start start(long nowMs) {
        return new Start(nowMs, completedBytes);
    }

    public synchronized void complete(Start start, long sizeBytes, long nowMs) {
        completedBytes += sizeBytes;
        long transferred = completedBytes - start.completedBytes();
        long elapsedMs = Math.max(1, nowMs - start.atMs());
        long estimate = Math.min(transferred * 1_000 / elapsedMs, MAX_GROWTH * transferred);
        bytes = (int) Math.min(MAX_BYTES, Math.max(elapsedMs > SLOW_MS ? MIN_BYTES : bytes, estimate));
    }

    synchronized void onTimeout() {
        bytes = Math.max(MIN_BYTES, Math.min(bytes / 2, INITIAL_BYTES));
    }
}
