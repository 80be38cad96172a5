package dev.balsa.broker.http.metrics;

import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.metric.Samples.Sample;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Converts between {@link Samples} and the types of the Prometheus client. */
final class PrometheusSamples {
    private PrometheusSamples() {}

    /** Adds the series of a counter or a histogram that the Prometheus client maintains. */
    static void add(Samples samples, Metric metric, MetricSnapshot snapshot) {
        for (DataPointSnapshot point : snapshot.getDataPoints()) {
            Map<String, String> labels = new HashMap<>();
            point.getLabels().forEach(label -> labels.put(label.getName(), label.getValue()));
            SortedMap<Double, Long> buckets = new TreeMap<>();
            if (point instanceof HistogramDataPointSnapshot histogram) {
                histogram.getClassicBuckets().forEach(bucket -> buckets.put(bucket.getUpperBound(), bucket.getCount()));
                samples.add(metric, new Sample(labels, histogram.getSum(), buckets));
            } else {
                samples.add(metric, new Sample(labels, ((CounterDataPointSnapshot) point).getValue(), buckets));
            }
        }
    }

    static MetricSnapshot snapshot(Metric metric, List<Sample> series) {
        var metadata = new MetricMetadata(metric.baseName(), metric.help());
        Stream<Sample> all = series.stream();
        return switch (metric.type()) {
            case COUNTER ->
                new CounterSnapshot(
                        metadata,
                        all.map(one -> new CounterDataPointSnapshot(one.value(), labels(one), null, 0))
                                .toList());
            case GAUGE ->
                new GaugeSnapshot(
                        metadata,
                        all.map(one -> new GaugeDataPointSnapshot(one.value(), labels(one), null))
                                .toList());
            case HISTOGRAM ->
                new HistogramSnapshot(
                        metadata, all.map(PrometheusSamples::histogram).toList());
            case INFO ->
                new InfoSnapshot(
                        metadata,
                        all.map(one -> new InfoDataPointSnapshot(labels(one))).toList());
        };
    }

    private static HistogramDataPointSnapshot histogram(Sample sample) {
        SortedMap<Double, Long> buckets = sample.buckets();
        return HistogramDataPointSnapshot.builder()
                .classicHistogramBuckets(
                        ClassicHistogramBuckets.of(List.copyOf(buckets.keySet()), List.copyOf(buckets.values())))
                .sum(sample.value())
                .labels(labels(sample))
                .build();
    }

    private static Labels labels(Sample sample) {
        return Labels.of(
                List.copyOf(sample.labels().keySet()),
                List.copyOf(sample.labels().values()));
    }
}
