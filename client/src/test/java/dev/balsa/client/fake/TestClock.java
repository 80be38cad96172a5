package dev.balsa.client.fake;

import dev.balsa.client.net.ClientClock;

/**
 * A running clock that lets a test decide when a timeout expires: the test configures a long one and skips it. The
 * clock never stops, because the client's backoffs must end. Thread-safe.
 */
public final class TestClock implements ClientClock {
    private static final int SLOWDOWN = 100;

    private long lastReadMs = SYSTEM.nowMs();
    private double nowMs = lastReadMs;
    private boolean isSlow;

    public synchronized void skip(long durationMs) {
        nowMs += durationMs;
    }

    /** While the clock is slow, a fixed timeout of a second lasts longer than any pause of the machine. */
    public synchronized void setSlow(boolean slow) {
        advance();
        isSlow = slow;
    }

    @Override
    public synchronized long nowMs() {
        advance();
        return (long) nowMs;
    }

    @Override
    public long wallMs() {
        return SYSTEM.wallMs();
    }

    private void advance() {
        long readMs = SYSTEM.nowMs();
        nowMs += (double) (readMs - lastReadMs) / (isSlow ? SLOWDOWN : 1);
        lastReadMs = readMs;
    }
}
