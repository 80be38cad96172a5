package dev.balsa.broker.queue;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.QueuesImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.queue.leader.QueueStats;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Reports the queues of the partitions that this broker leads, as of the last {@link #poll}. The replicated totals move
 * with the leadership, so the counters add only what they have gained here. The queues of redrives have no series.
 */
public final class QueueMetrics implements MetricSource {
    /** Polls after which a pending sample is replaced. */
    private static final int MAX_SKIPPED_POLLS = 10;

    private static final Name OTHER = new Name(Metric.OTHER, Metric.OTHER);
    private static final Map<String, ToLongFunction<QueueStats>> STATES = Map.of(
            "locked",
            QueueStats::locked,
            "delayed",
            QueueStats::delayed,
            "blocked",
            QueueStats::blocked,
            "dead_lettering",
            QueueStats::deadLettering);
    private static final Map<String, ToLongFunction<QueueStats>> OUTCOMES = Map.of(
            "accepted",
            QueueStats::accepted,
            "dead_lettered",
            QueueStats::deadLettered,
            "dropped",
            QueueStats::dropped,
            "expired",
            QueueStats::expired,
            "redelivered",
            QueueStats::redelivered);

    private record Name(String group, String topic) {}

    private record Leadership(long queueId, int partition, int epoch) {}

    private final MetadataSource metadata;
    private final Supplier<CompletableFuture<List<QueueSampler.Sample>>> sampler;
    private final int maxQueues;

    /** By outcome. A queue keeps its place until it is deleted, so that no counter falls. */
    private final Map<Name, Map<String, Long>> counters = new HashMap<>();

    private Map<Leadership, QueueStats> previous = Map.of();
    private QueuesImage previousQueues;
    private CompletableFuture<Void> pending = CompletableFuture.completedFuture(null);
    private int skippedPolls;
    private volatile Samples latest = new Samples();

    public QueueMetrics(
            MetadataSource metadata, Supplier<CompletableFuture<List<QueueSampler.Sample>>> sampler, int maxQueues) {
        this.metadata = metadata;
        this.sampler = sampler;
        this.maxQueues = maxQueues;
        this.previousQueues = metadata.image().queues();
    }

    @Override
    public void collect(Samples samples) {
        samples.addAll(latest);
    }

    @Override
    public void poll(Executor thread) {
        if (pending.isDone() || ++skippedPolls > MAX_SKIPPED_POLLS) {
            pending.cancel(false);
            skippedPolls = 0;
            MetadataImage image = metadata.image();
            pending = sampler.get().thenAcceptAsync(samples -> update(image, samples), thread);
        }
    }

    private void update(MetadataImage image, List<QueueSampler.Sample> samples) {
        counters.keySet().removeIf(name -> {
            TopicImage topic = image.topic(name.topic());
            return !name.equals(OTHER) && (topic == null || image.queues().get(name.group(), topic.id()) == null);
        });
        Map<Leadership, QueueStats> current = new HashMap<>();
        Map<Name, List<QueueStats>> byName = new HashMap<>();
        for (QueueSampler.Sample sample : samples) {
            if (!sample.queue().isRedrive()) {
                QueueStats stats = sample.stats();
                var own = new Name(sample.queue().group(), sample.partition().topic());
                Name name = counters.containsKey(own) || counters.size() < maxQueues ? own : OTHER;
                var leadership =
                        new Leadership(stats.queueId(), sample.partition().partition(), stats.leaderEpoch());
                count(name, previous.get(leadership), stats);
                current.put(leadership, stats);
                byName.computeIfAbsent(name, _ -> new ArrayList<>()).add(stats);
            }
        }
        previous = current;
        previousQueues = image.queues();
        Samples series = new Samples();
        byName.forEach((name, all) -> addGauges(series, name, all));
        counters.forEach((name, outcomes) -> outcomes.forEach((outcome, count) ->
                series.add(Metric.QUEUE_RECORDS, (double) count, name.group(), name.topic(), outcome)));
        series.add(Metric.QUEUE_LOST_DEAD_LETTERS, sum(current.values(), QueueStats::lostDeadLetters));
        series.add(
                Metric.QUEUE_STALLED_PARTITIONS,
                sum(current.values(), stats -> stats.problem().isEmpty() ? 0 : 1));
        latest = series;
    }

    private void count(Name name, @Nullable QueueStats before, QueueStats after) {
        Map<String, Long> outcomes = counters.computeIfAbsent(name, _ -> new HashMap<>());
        boolean isNew = before == null && previousQueues.get(after.queueId()) == null;
        OUTCOMES.forEach((outcome, total) -> {
            long base = isNew ? 0 : total.applyAsLong(before == null ? after : before);
            outcomes.merge(outcome, Math.max(0, total.applyAsLong(after) - base), Long::sum);
        });
    }

    private static void addGauges(Samples series, Name name, List<QueueStats> all) {
        series.add(Metric.QUEUE_BACKLOG_RECORDS, sum(all, QueueStats::backlog), name.group(), name.topic());
        STATES.forEach((state, records) ->
                series.add(Metric.QUEUE_PENDING_RECORDS, sum(all, records), name.group(), name.topic(), state));
        long oldestMs = all.stream().mapToLong(QueueStats::oldestAgeMs).max().orElse(0);
        series.add(Metric.QUEUE_OLDEST_AGE_SECONDS, oldestMs / 1e3, name.group(), name.topic());
    }

    private static double sum(Collection<QueueStats> all, ToLongFunction<QueueStats> field) {
        return (double) all.stream().mapToLong(field).sum();
    }
}
