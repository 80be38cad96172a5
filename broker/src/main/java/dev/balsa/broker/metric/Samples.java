package dev.balsa.broker.metric;

import dev.balsa.log.SyncTimes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The values of Balsa's metrics at one moment. Not thread-safe. */
public final class Samples {
    public static final double NANOS_PER_SECOND = 1e9;

    /**
     * One time series.
     *
     * @param value of a histogram, the sum of its observations
     * @param buckets of a histogram, the number of observations by upper bound, not cumulative; otherwise empty
     */
    public record Sample(Map<String, String> labels, double value, SortedMap<Double, Long> buckets) {}

    private final Map<Metric, List<Sample>> series = new EnumMap<>(Metric.class);

    /** Returns a metric's time series, of which there may be none. */
    public List<Sample> get(Metric metric) {
        return List.copyOf(series.getOrDefault(metric, List.of()));
    }

    /** Returns the label value for an enum constant. */
    public static String label(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    /** Adds one time series, with a value for each of the metric's labels. */
    public void add(Metric metric, double value, String... labelValues) {
        add(metric, new Sample(labels(metric, labelValues), value, Collections.emptySortedMap()));
    }

    public void add(Metric metric, SyncTimes times, String... labelValues) {
        SortedMap<Double, Long> buckets = new TreeMap<>();
        List<Long> bounds = times.boundsNanos();
        for (int i = 0; i <= bounds.size(); i++) {
            buckets.put(
                    i < bounds.size() ? bounds.get(i) / NANOS_PER_SECOND : Double.POSITIVE_INFINITY,
                    times.counts().get(i));
        }
        add(metric, new Sample(labels(metric, labelValues), times.totalNanos() / NANOS_PER_SECOND, buckets));
    }

    public void add(Metric metric, Sample sample) {
        series.computeIfAbsent(metric, _ -> new ArrayList<>()).add(sample);
    }

    public void addAll(Samples other) {
        other.series.forEach((metric, samples) -> samples.forEach(sample -> add(metric, sample)));
    }

    /** Adds a series for each of the largest values, and one with the sum of the others. */
    public void addLargest(Metric metric, Map<List<String>, Long> valuesByLabels, int limit) {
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

    private static Map<String, String> labels(Metric metric, String... values) {
        if (values.length != metric.labels().size()) {
            throw new IllegalArgumentException(metric + " has the labels " + metric.labels());
        }
        Map<String, String> labels = new HashMap<>();
        for (int i = 0; i < values.length; i++) {
            labels.put(metric.labels().get(i), values[i]);
        }
        return labels;
    }
}
