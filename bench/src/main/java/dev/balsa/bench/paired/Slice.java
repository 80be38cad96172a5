package dev.balsa.bench.paired;

import dev.balsa.bench.runner.ThreadTimes;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import org.HdrHistogram.Histogram;

/**
 * A fixed amount of work on one arm, and what it cost.
 *
 * @param brokers until the next slice on the same cluster begins, so that it includes deferred work such as checkpoints
 * @param otherCpuSeconds of kernel threads, which do the writeback, and of all other processes of the machine
 */
record Slice(Work work, ThreadTimes brokers, double clientCpuSeconds, double otherCpuSeconds) {
    /** @param latencyMicros by the name of the latency */
    record Work(long records, double seconds, Map<String, Histogram> latencyMicros) {}

    /** Two digits resolve 1 %, and keep the resampling fast. */
    static final int HISTOGRAM_DIGITS = 2;

    /** Pools the sums, so that a slice counts by its work. */
    static double perRecord(List<Slice> slices, ToDoubleFunction<Slice> amount) {
        return slices.stream().mapToDouble(amount).sum()
                / slices.stream().mapToLong(slice -> slice.work.records).sum();
    }

    static double percentileMs(List<Slice> slices, String latency, double percentile) {
        Histogram pooled = new Histogram(HISTOGRAM_DIGITS);
        slices.forEach(slice -> pooled.add(slice.work.latencyMicros.get(latency)));
        return pooled.getValueAtPercentile(percentile) / 1e3;
    }
}
