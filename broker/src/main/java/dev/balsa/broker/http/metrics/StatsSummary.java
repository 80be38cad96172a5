package dev.balsa.broker.http.metrics;

import dev.balsa.broker.api.admin.BrokerStats;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Condenses a broker's metrics to the numbers that the application layer reports. */
public final class StatsSummary {
    private StatsSummary() {}

    public static BrokerStats collect(List<MetricSource> sources, long uptimeMs) {
        Samples samples = new Samples();
        sources.forEach(source -> source.collect(samples));
        return new BrokerStats(
                uptimeMs,
                traffic(samples),
                sumBy("group", samples.get(Metric.GROUP_LAG_RECORDS)),
                samples.get(Metric.LOG_FSYNC_DURATION_SECONDS).stream()
                        .mapToLong(Samples.Sample::count)
                        .sum(),
                samples.sum(Metric.LOG_FSYNC_DURATION_SECONDS),
                (long) samples.sum(Metric.LOG_SIZE_BYTES),
                samples.get(Metric.DISK_AVAILABLE_BYTES).stream()
                        .mapToLong(sample -> (long) sample.value())
                        .min()
                        .orElse(-1));
    }

    private static Map<String, BrokerStats.Traffic> traffic(Samples samples) {
        Map<String, Long> producedRecords = sumBy("topic", samples.get(Metric.PRODUCE_RECORDS));
        Map<String, Long> producedBytes = sumBy("topic", samples.get(Metric.PRODUCE_BYTES));
        Map<String, Long> fetchedRecords = sumBy("topic", samples.get(Metric.FETCH_RECORDS));
        Map<String, Long> fetchedBytes = sumBy("topic", samples.get(Metric.FETCH_BYTES));
        Map<String, BrokerStats.Traffic> traffic = new HashMap<>();
        for (Map<String, Long> counters : List.of(producedRecords, fetchedRecords)) {
            for (String topic : counters.keySet()) {
                traffic.put(
                        topic,
                        new BrokerStats.Traffic(
                                producedRecords.getOrDefault(topic, 0L),
                                producedBytes.getOrDefault(topic, 0L),
                                fetchedRecords.getOrDefault(topic, 0L),
                                fetchedBytes.getOrDefault(topic, 0L)));
            }
        }
        return traffic;
    }

    private static Map<String, Long> sumBy(String label, List<Samples.Sample> samples) {
        return samples.stream()
                .collect(Collectors.toMap(
                        sample -> sample.labels().getOrDefault(label, ""), sample -> (long) sample.value(), Long::sum));
    }
}
