package dev.balsa.cli.perf;

import java.lang.management.ManagementFactory;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/**
 * Measures throughput and latency of records that complete between {@link #begin} and {@link #end}, which excludes the
 * warm-up and the final drain. Thread-safe.
 */
public final class Meter {
    private static final int DIGITS = 3;
    private static final long LONGEST_MICROS = TimeUnit.HOURS.toMicros(1);

    private final Map<String, Recorder> recorders = new LinkedHashMap<>();
    private final Map<String, Histogram> totals = new LinkedHashMap<>();
    private final LongAdder records = new LongAdder();
    private final LongAdder bytes = new LongAdder();
    private final LongAdder failures = new LongAdder();
    private final AtomicReference<@Nullable Exception> firstFailure = new AtomicReference<>();
    private final Consumer<String> progress;
    private Runnable atBoundaries = () -> {};
    private volatile boolean measuring;
    private long beganNanos;
    private long beganCpuNanos;
    private long endedNanos;
    private long endedCpuNanos;
    private long shownNanos;
    private long shownRecords;
    private long shownBytes;

    /**
     * Creates a meter that is inactive until {@link #begin}.
     *
     * @param progress receives a progress line about once per second
     * @param latencies the names of the latencies to record
     */
    public Meter(Consumer<String> progress, String... latencies) {
        this.progress = progress;
        for (String name : latencies) {
            recorders.put(name, new Recorder(DIGITS));
            totals.put(name, new Histogram(DIGITS));
        }
    }

    /** Sets a callback for the start and end of measurement. Must be called before the load runs. */
    public void atBoundaries(Runnable callback) {
        atBoundaries = callback;
    }

    /** Starts measuring. */
    public void begin(long nowNanos) {
        atBoundaries.run();
        beganNanos = nowNanos;
        shownNanos = nowNanos;
        beganCpuNanos = cpuNanos();
        measuring = true;
    }

    /** Stops measuring. */
    public void end(long nowNanos) {
        if (measuring) {
            measuring = false;
            endedNanos = nowNanos;
            endedCpuNanos = cpuNanos();
            atBoundaries.run();
        }
    }

    /** Whether between {@link #begin} and {@link #end}. */
    public boolean isMeasuring() {
        return measuring;
    }

    /** Counts a completed record. */
    public void count(int sizeBytes) {
        if (measuring) {
            records.increment();
            bytes.add(sizeBytes);
        }
    }

    /** Counts a failed record, even outside the measurement window. */
    public void failed(Exception failure) {
        failures.increment();
        firstFailure.compareAndSet(null, failure);
    }

    /** The first failure, or null if there was none. */
    public @Nullable Exception firstFailure() {
        return firstFailure.get();
    }

    /** Records the latency since {@code dueNanos}, unless that precedes the measurement window. */
    public void latency(String name, long dueNanos, long nowNanos) {
        Recorder recorder = recorders.get(name);
        if (measuring && recorder != null && dueNanos - beganNanos >= 0) {
            recorder.recordValue(Math.clamp(TimeUnit.NANOSECONDS.toMicros(nowNanos - dueNanos), 0, LONGEST_MICROS));
        }
    }

    /** Reports progress at most once per second. Must be called from a single thread. */
    public void showProgress(long nowNanos) {
        if (!measuring || nowNanos - shownNanos < TimeUnit.SECONDS.toNanos(1)) {
            return;
        }
        double seconds = (nowNanos - shownNanos) / 1e9;
        long nowRecords = records.sum();
        long nowBytes = bytes.sum();
        StringBuilder line = new StringBuilder(String.format(
                Locale.ROOT,
                "%3.0f s: %,10.0f records/s %,8.1f MB/s",
                (nowNanos - beganNanos) / 1e9,
                (nowRecords - shownRecords) / seconds,
                (nowBytes - shownBytes) / 1e6 / seconds));
        recorders.forEach((name, recorder) -> {
            Histogram interval = recorder.getIntervalHistogram();
            total(name).add(interval);
            line.append(String.format(
                    Locale.ROOT,
                    "  %s p50 %.2f ms p99 %.2f ms",
                    name,
                    interval.getValueAtPercentile(50) / 1e3,
                    interval.getValueAtPercentile(99) / 1e3));
        });
        progress.accept(line.toString());
        shownNanos = nowNanos;
        shownRecords = nowRecords;
        shownBytes = nowBytes;
    }

    private Histogram total(String name) {
        Histogram total = totals.get(name);
        if (total == null) {
            throw new IllegalArgumentException("unknown latency name: " + name);
        }
        return total;
    }

    /** Returns the result. Call after {@link #end}, on the thread that reports progress. */
    public PerfResult result() {
        Map<String, LatencySummary> summaries = new LinkedHashMap<>();
        recorders.forEach((name, recorder) -> {
            total(name).add(recorder.getIntervalHistogram());
            summaries.put(name, LatencySummary.of(total(name)));
        });
        return new PerfResult(
                records.sum(),
                bytes.sum(),
                failures.sum(),
                (endedNanos - beganNanos) / 1e9,
                (endedCpuNanos - beganCpuNanos) / 1e9,
                summaries);
    }

    private static long cpuNanos() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof com.sun.management.OperatingSystemMXBean machine
                ? machine.getProcessCpuTime()
                : 0;
    }
}
