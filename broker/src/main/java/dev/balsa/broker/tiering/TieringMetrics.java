package dev.balsa.broker.tiering;

import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.common.TieringStatus;
import java.util.List;

/** Reports the tiered segments of the partitions that this broker leads. */
public record TieringMetrics(MetadataSource metadata, Replicas replicas) implements MetricSource {
    @Override
    public void collect(Samples samples) {
        List<TieringStatus> led = !metadata.image().hasTieredTopics()
                ? List.of()
                : replicas.all().stream()
                        .filter(replica -> replica.view().leads())
                        .map(PartitionReplica::tiering)
                        .toList();
        samples.add(
                Metric.TIERED_REMOTE_BYTES,
                led.stream().mapToDouble(TieringStatus::remoteBytes).sum());
        samples.add(
                Metric.TIERED_UPLOAD_LAG_BYTES,
                led.stream().mapToDouble(TieringStatus::uploadLagBytes).sum());
        long lagMs = led.stream().mapToLong(TieringStatus::uploadLagMs).reduce(0, Math::max);
        samples.add(Metric.TIERED_UPLOAD_LAG_SECONDS, lagMs / 1e3);
    }
}
