package dev.balsa.broker.http.metrics;

import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.instrumentation.jvm.JvmBufferPoolMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmRuntimeInfoMetric;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** All metrics of one process, including those of the JVM. Thread-safe. */
public final class NodeMetrics {
    /** The media type of {@link #write}. */
    public static final String CONTENT_TYPE = PrometheusTextFormatWriter.CONTENT_TYPE;

    private final BooleanSupplier ready;
    private final Supplier<List<MetricSource>> sources;
    private @Nullable PrometheusRegistry jvm;

    /** @param sources those of the current broker; empty while there is none */
    public NodeMetrics(BooleanSupplier ready, Supplier<List<MetricSource>> sources) {
        this.ready = ready;
        this.sources = sources;
    }

    /** Returns Balsa's own metrics. Takes time linear in the number of partitions and committed offsets. */
    Samples collect() {
        Samples samples = new Samples();
        String version = NodeMetrics.class.getPackage().getImplementationVersion();
        samples.add(Metric.BUILD, 1, Objects.requireNonNullElse(version, "development"));
        samples.add(Metric.READY, ready.getAsBoolean() ? 1 : 0);
        sources.get().forEach(source -> source.collect(samples));
        return samples;
    }

    /** Writes all metrics in the Prometheus text format. */
    public void write(OutputStream out) throws IOException {
        List<MetricSnapshot> snapshots = new ArrayList<>();
        Samples samples = collect();
        for (Metric metric : Metric.values()) {
            snapshots.add(PrometheusSamples.snapshot(metric, samples.get(metric)));
        }
        jvm().scrape().forEach(snapshots::add);
        PrometheusTextFormatWriter.create().write(out, new MetricSnapshots(snapshots));
    }

    /** Waits for the first scrape, since loading JMX would slow down every start. */
    private synchronized PrometheusRegistry jvm() {
        if (jvm == null) {
            jvm = new PrometheusRegistry();
            // Thread metrics are left out: their deadlock search stops all threads at a safepoint.
            JvmMemoryMetrics.builder().register(jvm);
            JvmBufferPoolMetrics.builder().register(jvm);
            JvmGarbageCollectorMetrics.builder().register(jvm);
            JvmRuntimeInfoMetric.builder().register(jvm);
            ProcessMetrics.builder().register(jvm);
        }
        return jvm;
    }
}
