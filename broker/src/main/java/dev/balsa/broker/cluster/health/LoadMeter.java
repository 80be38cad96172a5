package dev.balsa.broker.cluster.health;

import dev.balsa.proto.internal.v1.GetLoadResponse;
import java.util.ArrayDeque;
import java.util.LongSummaryStatistics;
import java.util.Optional;

/** Condenses the delays of this broker's threads and fsyncs into its load. Not thread-safe. */
final class LoadMeter {
    private static final int RECENT_SAMPLES = 5;
    private static final int MAX_SAMPLES = 20;
    private static final long LATE_LOOPS_MS = 25;
    private static final long LATE_SYNC_MS = 500;
    /** A single pause, however long, is no overload. */
    private static final long MAX_SAMPLE_MS = 2_500;

    private static final long BUSY_MS = 3_000;
    private static final long OVERLOAD_ENDS_MS = 5_000;
    private static final long OVERLOAD_BEGINS_MS = 10_000;
    private static final long MAX_PRESSURE_MS = 15_000;

    /** The longest delay of each sample, newest first. */
    private final ArrayDeque<Long> delaysMs = new ArrayDeque<>();

    private LongSummaryStatistics probes = new LongSummaryStatistics();
    /** Rises with the time for which the broker does not keep up, and falls with the time for which it does. */
    private long pressureMs;

    private Optional<Slowness> overload = Optional.empty();

    /** @param delayMs how late the event loops have run a probe */
    void onProbe(long delayMs) {
        probes.accept(delayMs);
    }

    /** Ends a sample, which should last about a second. */
    void sample(long elapsedMs, long syncMs, boolean delaysRequests) {
        delaysMs.addFirst(Math.max(syncMs, probes.getMax()));
        if (delaysMs.size() > MAX_SAMPLES) {
            delaysMs.removeLast();
        }
        Optional<Slowness> cause = cause(syncMs, delaysRequests);
        probes = new LongSummaryStatistics();
        long stepMs = Math.min(elapsedMs, MAX_SAMPLE_MS);
        pressureMs = Math.clamp(pressureMs + (cause.isPresent() ? stepMs : -stepMs), 0, MAX_PRESSURE_MS);
        if (pressureMs >= OVERLOAD_BEGINS_MS && cause.isPresent()) {
            overload = cause;
        } else if (pressureMs <= OVERLOAD_ENDS_MS) {
            overload = Optional.empty();
        }
    }

    private Optional<Slowness> cause(long syncMs, boolean delaysRequests) {
        // A pause of the process also lengthens its fsyncs, so the event loops come first.
        if (probes.getAverage() >= LATE_LOOPS_MS) {
            return Optional.of(Slowness.EVENT_LOOPS);
        }
        if (syncMs > LATE_SYNC_MS) {
            return Optional.of(Slowness.FSYNCS);
        }
        return delaysRequests ? Optional.of(Slowness.REQUESTS) : Optional.empty();
    }

    boolean hasPressure() {
        return pressureMs > 0;
    }

    /** The delay by which this broker rates itself. */
    long recentDelayMs() {
        return meanDelayMs(RECENT_SAMPLES);
    }

    /**
     * The load by which peers rate this broker. Its delay rises as fast as {@link #recentDelayMs} but falls later, so
     * that the first broker to recover from a shared shortage does not look faster than the others.
     */
    GetLoadResponse report() {
        GetLoadResponse.Builder report = GetLoadResponse.newBuilder().setBusy(pressureMs >= BUSY_MS);
        if (delaysMs.size() >= RECENT_SAMPLES) {
            report.setDelayMs(Math.max(recentDelayMs(), meanDelayMs(MAX_SAMPLES)));
        }
        return report.build();
    }

    /** Returns why this broker has not kept up for a while, if it has not. */
    Optional<Slowness> overload() {
        return overload;
    }

    private long meanDelayMs(int samples) {
        return delaysMs.stream().limit(samples).mapToLong(Long::longValue).sum() / samples;
    }
}
