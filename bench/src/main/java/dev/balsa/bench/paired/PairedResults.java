package dev.balsa.bench.paired;

import dev.balsa.bench.runner.Report;
import dev.balsa.bench.runner.ThreadTimes;
import dev.balsa.bench.runner.Trial;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.ToDoubleFunction;

/**
 * Turns the slices of a workload into the rows of a table.
 *
 * @param arms the baseline first, and then its control
 * @param idle the CPU time of each arm's brokers while the clients are connected but idle, which is subtracted
 */
record PairedResults(PairedWorkload workload, List<Arm> arms, Cycles cycles, Map<Arm, ThreadTimes> idle) {
    /** Threads below this share of the brokers' CPU time get no row. */
    private static final double MIN_THREAD_SHARE = 0.01;

    private static final String P99 = ", p99 ms";

    /** A slice with its arm, so that one statistic serves both sides of a ratio. */
    private record Sample(Slice slice, ThreadTimes idle) {
        double above(ToDoubleFunction<ThreadTimes> cpuSeconds) {
            return cpuSeconds.applyAsDouble(slice.brokers())
                    - cpuSeconds.applyAsDouble(idle) * slice.brokers().seconds() / idle.seconds();
        }

        double brokerSeconds() {
            return above(times -> times.cpuSeconds() - times.compilerSeconds());
        }
    }

    /** The widest interval of a ratio of broker CPU time. */
    double marginPercent() {
        return marginPercent(cost(Sample::brokerSeconds));
    }

    private double marginPercent(ToDoubleFunction<List<Sample>> statistic) {
        return arms.stream()
                .skip(1)
                .mapToDouble(arm -> ratio(arm, statistic).marginPercent())
                .max()
                .orElseThrow();
    }

    /** Returns the reasons why the ratios of CPU time, throughput and median latency are less certain than this. */
    List<String> doubts(double percent) {
        List<String> doubts = new ArrayList<>();
        statistics().forEach((metric, statistic) -> {
            // Tail latencies would need far more cycles.
            if (metric.endsWith(P99)) {
                return;
            }
            double margin = marginPercent(statistic);
            if (!(margin <= percent)) {
                doubts.add(metric + " has a margin of " + Report.format(margin) + " %");
            }
            double error = 100 * Math.abs(ratio(arms.get(1), statistic).ratio() - 1);
            if (!(error <= percent)) {
                doubts.add(metric + " of the control is off by " + Report.format(error) + " %");
            }
        });
        return doubts;
    }

    /** Returns the statistics whose ratios are reported, by the name of their row. */
    private Map<String, ToDoubleFunction<List<Sample>>> statistics() {
        Map<String, ToDoubleFunction<List<Sample>>> statistics = new LinkedHashMap<>();
        statistics.put("Broker CPU" + unit(), cost(Sample::brokerSeconds));
        statistics.put(
                "Records/s",
                all -> 1 / Slice.perRecord(slices(all), one -> one.work().seconds()));
        Slice any = cycles.slices(arms.getFirst()).getFirst();
        for (String latency : new TreeSet<>(any.work().latencyMicros().keySet())) {
            statistics.put(latency + ", p50 ms", all -> Slice.percentileMs(slices(all), latency, 50));
            statistics.put(latency + P99, all -> Slice.percentileMs(slices(all), latency, 99));
        }
        return statistics;
    }

    private String unit() {
        return workload.isBulk() ? ", s/GB" : ", us/record";
    }

    void report(Trial trial, String table) {
        String unit = unit();
        for (Arm arm : arms) {
            Trial column = trial.of(table, arm.name());
            List<Sample> samples = samples(arm);
            column.add("Cycles", samples.size());
            statistics().forEach((metric, statistic) -> compare(column, arm, metric, statistic));
            ToDoubleFunction<ToDoubleFunction<Sample>> pooled =
                    seconds -> cost(seconds).applyAsDouble(samples);
            column.add(
                    "JIT compilers" + unit,
                    pooled.applyAsDouble(one -> one.slice().brokers().compilerSeconds()));
            column.add(
                    "Kernel threads and others" + unit,
                    pooled.applyAsDouble(one -> one.slice().otherCpuSeconds()));
            column.add(
                    "Client CPU" + unit, pooled.applyAsDouble(one -> one.slice().clientCpuSeconds()));
            double least = MIN_THREAD_SHARE * pooled.applyAsDouble(Sample::brokerSeconds);
            for (String threads :
                    samples.getLast().slice().brokers().cpuSecondsByName().keySet()) {
                double cost = pooled.applyAsDouble(
                        one -> one.above(times -> times.cpuSecondsByName().getOrDefault(threads, 0.0)));
                if (cost >= least && !threads.equals(ThreadTimes.COMPILERS)) {
                    column.add("Threads `" + threads + "`" + unit, cost);
                }
            }
        }
    }

    private void compare(Trial column, Arm arm, String metric, ToDoubleFunction<List<Sample>> statistic) {
        column.add(metric, statistic.applyAsDouble(samples(arm)));
        if (!arm.equals(arms.getFirst())) {
            column.add(
                    metric + ": margin of the ratio, %", ratio(arm, statistic).marginPercent());
        }
    }

    private PairedRatio ratio(Arm arm, ToDoubleFunction<List<Sample>> statistic) {
        return PairedRatio.of(samples(arms.getFirst()), samples(arm), statistic);
    }

    private ToDoubleFunction<List<Sample>> cost(ToDoubleFunction<Sample> seconds) {
        double scale = workload.isBulk() ? 1e9 / workload.recordBytes : 1e6;
        return samples -> scale
                * samples.stream().mapToDouble(seconds).sum()
                / samples.stream()
                        .mapToLong(one -> one.slice().work().records())
                        .sum();
    }

    private List<Sample> samples(Arm arm) {
        ThreadTimes whenIdle = Objects.requireNonNull(idle.get(arm));
        return cycles.slices(arm).stream()
                .map(slice -> new Sample(slice, whenIdle))
                .toList();
    }

    private static List<Slice> slices(List<Sample> samples) {
        return samples.stream().map(Sample::slice).toList();
    }
}
