package dev.balsa.broker.cluster.replica;

import java.time.Duration;
import java.util.List;

/**
 * The recent halts of one replica, and what has been tried since. It decides the next remedy, and is forgotten a day
 * after the last halt, which bounds the attempts. Not thread-safe.
 */
final class HaltHistory {
    static final Duration MEMORY = Duration.ofHours(24);

    /** The wait before each reopening. A rebuilt replica gets as many again. */
    private static final List<Duration> REOPEN_DELAYS =
            List.of(Duration.ofSeconds(1), Duration.ofSeconds(3), Duration.ofSeconds(9));

    /** The wait before a replica that may not be rebuilt is reopened once more. */
    private static final Duration REJECTED_DELAY = Duration.ofMinutes(1);

    private static final int MAX_CAUSE_CHARS = 500;

    enum Remedy {
        REOPEN,
        REBUILD,
        NONE
    }

    private final String partition;
    private String firstCause = "";
    private String lastCause = "";
    private int halts;
    private long lastHaltNanos;
    private int reopens;
    private boolean isRebuilt;
    private boolean isRebuildRequested;

    HaltHistory(String partition) {
        this.partition = partition;
    }

    void onHalted(String cause, long nowNanos) {
        lastCause = cause.length() > MAX_CAUSE_CHARS ? cause.substring(0, MAX_CAUSE_CHARS) + "..." : cause;
        firstCause = halts++ == 0 ? lastCause : firstCause;
        lastHaltNanos = nowNanos;
    }

    /** The replica was halted in order to be rebuilt, which no reopening would replace. */
    void onRebuildRequested() {
        isRebuildRequested = true;
    }

    boolean isRebuilt() {
        return isRebuilt;
    }

    void onReopened() {
        reopens++;
    }

    /** The partition may have no other way back to a majority, and the cause may have passed. */
    void onRebuildRejected(long nowNanos) {
        if (isRebuildRequested || nowNanos - lastHaltNanos >= REJECTED_DELAY.toNanos()) {
            isRebuildRequested = false;
            reopens = Math.min(reopens, REOPEN_DELAYS.size() - 1);
        }
    }

    void onRebuilt() {
        isRebuilt = true;
        isRebuildRequested = false;
        reopens = 0;
    }

    /** Allows all remedies again, for a replica that is still halted when its history expires. */
    void renew(long nowNanos) {
        lastHaltNanos = nowNanos;
        reopens = 0;
        isRebuilt = false;
    }

    Remedy remedy() {
        if (!isRebuildRequested && reopens < REOPEN_DELAYS.size()) {
            return Remedy.REOPEN;
        }
        return isRebuilt ? Remedy.NONE : Remedy.REBUILD;
    }

    /** The time between the last halt and the {@link #remedy}. */
    Duration delay() {
        return remedy() == Remedy.REOPEN ? REOPEN_DELAYS.get(reopens) : Duration.ZERO;
    }

    long expiryNanos() {
        return lastHaltNanos + MEMORY.toNanos();
    }

    /** Names the partition and the causes. */
    String describe() {
        return "its replica of " + partition + " halted "
                + (halts == 1 ? "once" : halts + " times") + " (" + firstCause
                + (lastCause.equals(firstCause) ? "" : "; most recently: " + lastCause) + ")";
    }
}
