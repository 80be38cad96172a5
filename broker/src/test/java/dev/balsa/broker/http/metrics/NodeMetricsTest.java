package dev.balsa.broker.http.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.log.SyncTimes;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Histogram;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class NodeMetricsTest {
    @Test
    void writesEachTypeOfMetricAndOmitsThoseWithoutSeries() throws IOException {
        Counter errors = Counter.builder().name("errors").labelNames("reason").build();
        errors.labelValues("FULL").inc(2);
        Histogram durations = Histogram.builder()
                .name("durations")
                .labelNames("acks")
                .classicOnly()
                .classicUpperBounds(1)
                .build();
        durations.labelValues("all").observe(0.5);
        durations.labelValues("all").observe(3);
        MetricSource source = samples -> {
            samples.add(Metric.NODE, 1, "c", "7");
            samples.add(
                    Metric.LOG_FSYNC_DURATION_SECONDS,
                    new SyncTimes(List.of(500_000_000L), List.of(3L, 1L), 2_000_000_000L),
                    "d");
            PrometheusSamples.add(samples, Metric.PRODUCE_ERRORS, errors.collect());
            PrometheusSamples.add(samples, Metric.PRODUCE_DURATION_SECONDS, durations.collect());
        };
        var out = new ByteArrayOutputStream();
        new NodeMetrics(() -> true, () -> List.of(source)).write(out);

        assertEquals(
                """
                # TYPE balsa_log_fsync_duration_seconds histogram
                balsa_log_fsync_duration_seconds_bucket{directory="d",le="0.5"} 3
                balsa_log_fsync_duration_seconds_bucket{directory="d",le="+Inf"} 4
                balsa_log_fsync_duration_seconds_count{directory="d"} 4
                balsa_log_fsync_duration_seconds_sum{directory="d"} 2.0
                # TYPE balsa_node_info gauge
                balsa_node_info{cluster_id="c",node_id="7"} 1
                # TYPE balsa_produce_duration_seconds histogram
                balsa_produce_duration_seconds_bucket{acks="all",le="1.0"} 1
                balsa_produce_duration_seconds_bucket{acks="all",le="+Inf"} 2
                balsa_produce_duration_seconds_count{acks="all"} 2
                balsa_produce_duration_seconds_sum{acks="all"} 3.5
                # TYPE balsa_produce_errors_total counter
                balsa_produce_errors_total{reason="FULL"} 2.0
                # TYPE balsa_ready gauge
                balsa_ready 1.0
                """,
                out.toString(StandardCharsets.UTF_8)
                        .lines()
                        .filter(line -> line.startsWith("balsa_") || line.startsWith("# TYPE balsa_"))
                        .filter(line -> !line.contains("balsa_build"))
                        .collect(Collectors.joining("\n", "", "\n")));
    }
}
