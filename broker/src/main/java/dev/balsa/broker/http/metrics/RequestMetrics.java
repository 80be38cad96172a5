package dev.balsa.broker.http.metrics;

import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.api.admin.ActivitySample;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.log.entry.FileBatch;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Histogram;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

/** Counts and times client requests. Thread-safe. */
public final class RequestMetrics implements RequestObserver, MetricSource {
    private static final double[] BOUNDS_SECONDS = {
        0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, 30
    };

    private static final class Traffic {
        final LongAdder producedRecords = new LongAdder();
        final LongAdder producedBytes = new LongAdder();
        final LongAdder fetchedRecords = new LongAdder();
        final LongAdder fetchedBytes = new LongAdder();

        ActivitySample.Counters read() {
            return new ActivitySample.Counters(
                    producedRecords.sum(), producedBytes.sum(), fetchedRecords.sum(), fetchedBytes.sum());
        }
    }

    private final int maxTopics;
    private final Predicate<String> topicExists;
    private final Map<String, Traffic> topics = new ConcurrentHashMap<>();
    private final Traffic otherTopics = new Traffic();
    private final Counter requests = counter(Metric.REQUESTS);
    private final Counter produceErrors = counter(Metric.PRODUCE_ERRORS);
    private final Counter fetchErrors = counter(Metric.FETCH_ERRORS);
    private final Histogram requestDurations = histogram(Metric.REQUEST_DURATION_SECONDS);
    private final Histogram produceDurations = histogram(Metric.PRODUCE_DURATION_SECONDS);

    /** @param maxTopics the first topics with traffic get their own series, until they are deleted */
    public RequestMetrics(int maxTopics, Predicate<String> topicExists) {
        this.maxTopics = maxTopics;
        this.topicExists = topicExists;
        // Prometheus misses the observations that precede a series' first scrape.
        for (Acks acks : Acks.values()) {
            produceDurations.initLabelValues(label(acks));
        }
    }

    @Override
    public void onRequest(String method, String code, long nanos) {
        requests.labelValues(method, code).inc();
        if (nanos >= 0) {
            requestDurations.labelValues(method).observe(nanos / Samples.NANOS_PER_SECOND);
        }
    }

    @Override
    public void onProduced(String topic, int records, int bytes, Acks acks, long nanos) {
        Traffic traffic = traffic(topic);
        traffic.producedRecords.add(records);
        traffic.producedBytes.add(bytes);
        produceDurations.labelValues(label(acks)).observe(nanos / Samples.NANOS_PER_SECOND);
    }

    private static String label(Acks acks) {
        return switch (acks) {
            case NONE -> "0";
            case LEADER -> "1";
            case QUORUM -> "all";
        };
    }

    @Override
    public void onProduceError(ErrorReason reason) {
        produceErrors.labelValues(reason.name()).inc();
    }

    @Override
    public void onFetched(String topic, List<ByteBuffer> batches) {
        if (batches.isEmpty()) {
            return;
        }
        long records = 0;
        long bytes = 0;
        for (ByteBuffer batch : batches) {
            records += recordCount(batch);
            bytes += batch.remaining();
        }
        Traffic traffic = traffic(topic);
        traffic.fetchedRecords.add(records);
        traffic.fetchedBytes.add(bytes);
    }

    @Override
    public void onFetchedFromFiles(String topic, List<FileBatch> batches) {
        for (FileBatch batch : batches) {
            Traffic traffic = traffic(topic);
            traffic.fetchedRecords.add(batch.recordCount());
            traffic.fetchedBytes.add(batch.sizeBytes());
        }
    }

    @Override
    public void onFetchError(ErrorReason reason) {
        fetchErrors.labelValues(reason.name()).inc();
    }

    @Override
    public void collect(Samples samples) {
        topics.keySet().removeIf(topicExists.negate());
        topics.forEach((topic, traffic) -> collect(samples, topic, traffic));
        if (otherTopics.producedBytes.sum() + otherTopics.fetchedBytes.sum() > 0) {
            collect(samples, Metric.OTHER, otherTopics);
        }
        PrometheusSamples.add(samples, Metric.REQUESTS, requests.collect());
        PrometheusSamples.add(samples, Metric.REQUEST_DURATION_SECONDS, requestDurations.collect());
        PrometheusSamples.add(samples, Metric.PRODUCE_DURATION_SECONDS, produceDurations.collect());
        PrometheusSamples.add(samples, Metric.PRODUCE_ERRORS, produceErrors.collect());
        PrometheusSamples.add(samples, Metric.FETCH_ERRORS, fetchErrors.collect());
    }

    Map<String, ActivitySample.Counters> counters() {
        topics.keySet().removeIf(topicExists.negate());
        Map<String, ActivitySample.Counters> counters = new HashMap<>(Map.of(Metric.OTHER, otherTopics.read()));
        topics.forEach((topic, traffic) -> counters.put(topic, traffic.read()));
        return counters;
    }

    private static void collect(Samples samples, String topic, Traffic traffic) {
        samples.add(Metric.PRODUCE_RECORDS, traffic.producedRecords.doubleValue(), topic);
        samples.add(Metric.PRODUCE_BYTES, traffic.producedBytes.doubleValue(), topic);
        samples.add(Metric.FETCH_RECORDS, traffic.fetchedRecords.doubleValue(), topic);
        samples.add(Metric.FETCH_BYTES, traffic.fetchedBytes.doubleValue(), topic);
    }

    /** Concurrent callers may exceed the limit by one topic each. */
    private Traffic traffic(String topic) {
        Traffic traffic = topics.get(topic);
        if (traffic != null) {
            return traffic;
        }
        return topics.size() < maxTopics && !topic.equals(Metric.OTHER)
                ? topics.computeIfAbsent(topic, _ -> new Traffic())
                : otherTopics;
    }

    private static int recordCount(ByteBuffer batch) {
        try {
            return RecordBatch.of(batch).recordCount();
        } catch (InvalidBatchException e) {
            throw new IllegalStateException("cannot parse a committed batch", e);
        }
    }

    private static Counter counter(Metric metric) {
        return Counter.builder()
                .name(metric.baseName())
                .labelNames(metric.labelNames())
                .withoutExemplars()
                .build();
    }

    private static Histogram histogram(Metric metric) {
        return Histogram.builder()
                .name(metric.baseName())
                .labelNames(metric.labelNames())
                .classicOnly()
                .classicUpperBounds(BOUNDS_SECONDS)
                .withoutExemplars()
                .build();
    }
}
