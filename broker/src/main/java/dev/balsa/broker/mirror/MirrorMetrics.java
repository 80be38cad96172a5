package dev.balsa.broker.mirror;

import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.mirror.MirrorReports.Status;
import dev.balsa.proto.v1.MirrorState;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Exports the reports of mirrors.
 *
 * @param maxTopics {@code metrics.max.topics}
 */
public record MirrorMetrics(MirrorReports reports, int maxTopics) implements MetricSource {
    private static final Map<MirrorState, String> LABELS = Map.of(
            MirrorState.MIRROR_STATE_COPYING, "copying",
            MirrorState.MIRROR_STATE_WAITING, "waiting",
            MirrorState.MIRROR_STATE_STOPPED, "stopped",
            MirrorState.MIRROR_STATE_SOURCE_WRITTEN, "source_written");

    @Override
    public void collect(Samples samples) {
        List<Status> all = reports.all();
        List<Status> mirrors =
                all.stream().filter(status -> status.topic().isMirror()).toList();
        LABELS.forEach((state, label) -> samples.add(
                Metric.MIRROR_PARTITIONS,
                all.stream()
                        .mapToInt(status -> status.partitionsIn(state).size())
                        .sum(),
                label));
        samples.add(
                Metric.MIRROR_PARTITIONS,
                mirrors.stream()
                        .filter(Status::isStale)
                        .mapToInt(status -> status.topic().partitions().size())
                        .sum(),
                "not_running");
        samples.add(Metric.MIRROR_INCOMPLETE_TOPICS, (double) mirrors.stream()
                .filter(status -> !status.report().getWarning().isEmpty())
                .count());
        samples.add(Metric.MIRROR_DIVERGED_TOPICS, (double) mirrors.stream()
                .filter(status -> !status.divergence().isEmpty())
                .count());
        samples.addLargest(
                Metric.MIRROR_LAG_OFFSETS,
                mirrors.stream()
                        .filter(Status::hasReport)
                        .collect(Collectors.toMap(
                                status -> List.of(status.topic().name()), Status::lagOffsets)),
                maxTopics);
        mirrors.stream()
                .sorted(Comparator.comparingLong(Status::ageMs).reversed())
                .limit(maxTopics)
                .forEach(status -> samples.add(
                        Metric.MIRROR_REPORT_AGE_SECONDS,
                        status.ageMs() / 1e3,
                        status.topic().name()));
    }
}
