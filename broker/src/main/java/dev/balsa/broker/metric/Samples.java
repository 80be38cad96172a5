package dev.balsa.broker.metric;

import dev.balsa.log.SyncTimes;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.DataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.DoubleStream;

/** The values of Balsa's metrics at one moment, readable without Prometheus types. Not thread-safe. */
public final class Samples {
    static final double NANOS_PER_SECOND = 1e9;

    /**
     * One time series.
     *
     * @param value of a histogram, the sum of its observations
     * @param count the observations of a histogram; 0 for other types
     */
    public record Sample(Map<String, String> labels, double value, long count) {}

    private final Map<Metric, List<DataPointSnapshot>> points = new EnumMap<>(Metric.class);

    /** Returns a metric's time series, of which there may be none. */
    public List<Sample> get(Metric metric) {
        return points.getOrDefault(metric, List.of()).stream()
                .map(Samples::plain)
                .toList();
    }

    private static Sample plain(DataPointSnapshot point) {
        Map<String, String> labels = new HashMap<>();
        point.getLabels().forEach(label -> labels.put(label.getName(), label.getValue()));
        return switch (point) {
            case CounterDataPointSnapshot counter -> new Sample(labels, counter.getValue(), 0);
            case GaugeDataPointSnapshot gauge -> new Sample(labels, gauge.getValue(), 0);
            case HistogramDataPointSnapshot histogram -> new Sample(labels, histogram.getSum(), histogram.getCount());
            default -> new Sample(labels, 1, 0);
        };
    }

    /** Returns the label value for an enum constant. */
    static String label(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    /** Adds one time series, with a value for each of the metric's labels. */
    public void add(Metric metric, double value, String... labelValues) {
        Labels labels = Labels.of(metric.labelNames(), labelValues);
        pointsOf(metric)
                .add(
                        switch (metric.type()) {
                            case COUNTER -> new CounterDataPointSnapshot(value, labels, null, 0);
                            case GAUGE -> new GaugeDataPointSnapshot(value, labels, null);
                            case INFO -> new InfoDataPointSnapshot(labels);
                            case HISTOGRAM -> throw new IllegalArgumentException(metric + " needs buckets");
                        });
    }

    void add(Metric metric, SyncTimes times, String... labelValues) {
        double[] bounds = DoubleStream.concat(
                        times.boundsNanos().stream().mapToDouble(nanos -> nanos / NANOS_PER_SECOND),
                        DoubleStream.of(Double.POSITIVE_INFINITY))
                .toArray();
        long[] counts = times.counts().stream().mapToLong(Long::longValue).toArray();
        pointsOf(metric)
                .add(HistogramDataPointSnapshot.builder()
                        .classicHistogramBuckets(ClassicHistogramBuckets.of(bounds, counts))
                        .sum(times.totalNanos() / NANOS_PER_SECOND)
                        .labels(Labels.of(metric.labelNames(), labelValues))
                        .build());
    }

    public void addAll(Samples other) {
        other.points.forEach((metric, series) -> pointsOf(metric).addAll(series));
    }

    void addAll(Metric metric, MetricSnapshot snapshot) {
        pointsOf(metric).addAll(snapshot.getDataPoints());
    }

    /** Adds a series for each of the largest values, and one with the sum of the others. */
    void addLargest(Metric metric, Map<List<String>, Long> valuesByLabels, int limit) {
        List<Map.Entry<List<String>, Long>> entries = new ArrayList<>(valuesByLabels.entrySet());
        entries.sort(Map.Entry.<List<String>, Long>comparingByValue().reversed());
        // A topic or group may have the name of the sum, and two series with the same labels fail the scrape.
        List<String> other = Collections.nCopies(metric.labels().size(), Metric.OTHER);
        entries.sort(Comparator.comparing(entry -> entry.getKey().equals(other)));
        int kept = Math.min(limit, entries.size() - (valuesByLabels.containsKey(other) ? 1 : 0));
        for (Map.Entry<List<String>, Long> entry : entries.subList(0, kept)) {
            add(metric, (double) entry.getValue(), entry.getKey().toArray(String[]::new));
        }
        if (kept < entries.size()) {
            add(
                    metric,
                    entries.stream().skip(kept).mapToDouble(Map.Entry::getValue).sum(),
                    other.toArray(String[]::new));
        }
    }

    List<MetricSnapshot> snapshots() {
        return points.keySet().stream().map(this::snapshot).toList();
    }

    private MetricSnapshot snapshot(Metric metric) {
        MetricMetadata metadata = new MetricMetadata(metric.baseName(), metric.help());
        return switch (metric.type()) {
            case COUNTER -> new CounterSnapshot(metadata, pointsOf(metric, CounterDataPointSnapshot.class));
            case GAUGE -> new GaugeSnapshot(metadata, pointsOf(metric, GaugeDataPointSnapshot.class));
            case HISTOGRAM -> new HistogramSnapshot(metadata, pointsOf(metric, HistogramDataPointSnapshot.class));
            case INFO -> new InfoSnapshot(metadata, pointsOf(metric, InfoDataPointSnapshot.class));
        };
    }

    private <T> List<T> pointsOf(Metric metric, Class<T> type) {
        return pointsOf(metric).stream().map(type::cast).toList();
    }

    private List<DataPointSnapshot> pointsOf(Metric metric) {
        return points.computeIfAbsent(metric, _ -> new ArrayList<>());
    }
}
