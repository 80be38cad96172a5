package dev.balsa.broker.cluster.health;

import java.util.ArrayDeque;
import java.util.Optional;

/**
 * Decides whether this broker is slow but alive: unlike its peers, it has slow fsyncs, or event loops that stall again
 * and again. The verdict outlasts its cause, for twice as long after each relapse, so that leaderships do not flap. Not
 * thread-safe.
 */
final class SlownessDetector {
    private static final long MIN_STALL_MS = 300;
    /** A single long pause is left to the election timeout. */
    private static final int MIN_STALLS = 8;
    /** The stalls must take half of this time. */
    private static final long WINDOW_MS = 20_000;

    private static final long MIN_HOLD_MS = 10_000;
    private static final long MAX_HOLD_MS = 600_000;

    private record Stall(long endMs, long durationMs) {}

    private final ArrayDeque<Stall> stalls = new ArrayDeque<>();
    private Optional<Slowness> cause = Optional.empty();
    private long holdMs;
    private long lastSlowMs;

    /** @param delayMs how late the event loops have run a probe */
    void onProbe(long nowMs, long delayMs) {
        if (delayMs >= MIN_STALL_MS) {
            stalls.add(new Stall(nowMs, Math.min(delayMs, WINDOW_MS / MIN_STALLS)));
        }
    }

    boolean hasRecentStalls() {
        return !stalls.isEmpty();
    }

    /**
     * Returns why this broker is slow, if it is.
     *
     * @param isOutlier most brokers are measurably faster than this one
     */
    Optional<Slowness> update(long nowMs, boolean hasSlowSyncs, boolean isOutlier) {
        stalls.removeIf(stall -> nowMs - stall.endMs() > WINDOW_MS);
        boolean isStalling = stalls.size() >= MIN_STALLS
                && stalls.stream().mapToLong(Stall::durationMs).sum() >= WINDOW_MS / 2;
        if (isOutlier && (hasSlowSyncs || isStalling)) {
            if (cause.isEmpty()) {
                boolean isRelapse = holdMs > 0 && nowMs - lastSlowMs < holdMs + MAX_HOLD_MS;
                holdMs = isRelapse ? Math.min(2 * holdMs, MAX_HOLD_MS) : MIN_HOLD_MS;
            }
            lastSlowMs = nowMs;
            cause = Optional.of(isStalling ? Slowness.EVENT_LOOPS : Slowness.FSYNCS);
        } else if (nowMs - lastSlowMs >= holdMs) {
            cause = Optional.empty();
        }
        return cause;
    }
}
