package dev.balsa.broker.http.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.partition.produce.Acks;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class CardinalityTest {
    @Test
    void topicsBeyondTheLimitShareASeriesAndADeletedTopicFreesItsOwn() {
        Set<String> topics = new HashSet<>(List.of("a", "b", "c", "d"));
        RequestMetrics metrics = new RequestMetrics(2, topics::contains);
        List.of("a", "b", "c", "d", "a").forEach(topic -> metrics.onProduced(topic, 1, 100, Acks.QUORUM, 1));
        assertEquals(Map.of("a", 2.0, "b", 1.0, "__other", 2.0), producedRecords(metrics));

        topics.remove("a");
        assertEquals(Map.of("b", 1.0, "__other", 2.0), producedRecords(metrics));
        metrics.onProduced("c", 5, 100, Acks.QUORUM, 1);
        assertEquals(Map.of("b", 1.0, "c", 5.0, "__other", 2.0), producedRecords(metrics));
    }

    @Test
    void theLargestLagsKeepTheirSeries() {
        Samples samples = new Samples();
        samples.addLargest(
                Metric.GROUP_LAG_RECORDS,
                Map.of(List.of("g", "t"), 3L, List.of("slow", "t"), 900L, List.of("h", "t"), 4L),
                1);
        assertEquals(Map.of("slow", 900.0, "__other", 7.0), by(samples, Metric.GROUP_LAG_RECORDS, "group"));
    }

    private static Map<String, Double> producedRecords(RequestMetrics metrics) {
        Samples samples = new Samples();
        metrics.collect(samples);
        return by(samples, Metric.PRODUCE_RECORDS, "topic");
    }

    private static Map<String, Double> by(Samples samples, Metric metric, String label) {
        return samples.get(metric).stream()
                .collect(Collectors.toMap(sample -> sample.labels().get(label), Samples.Sample::value));
    }
}
