package dev.balsa.broker.tiering;

import dev.balsa.broker.cluster.health.HealthCheck;
import dev.balsa.broker.cluster.health.PartitionHealth;
import dev.balsa.broker.cluster.health.Problem;
import java.time.Duration;
import java.util.List;

/** Reports the partitions whose uploads fail or lag, as their leaders see it. */
public final class UploadHealth implements HealthCheck {
    private static final Duration MAX_UPLOAD_LAG = Duration.ofMinutes(10);

    @Override
    public List<Problem> checkCluster(Cluster cluster) {
        List<PartitionHealth> lagging = cluster.partitions().stream()
                .filter(partition -> partition.tiering().uploadLagMs() > MAX_UPLOAD_LAG.toMillis()
                        || partition.tiering().error().isPresent())
                .toList();
        if (lagging.isEmpty()) {
            return List.of();
        }
        long bytes = lagging.stream()
                .mapToLong(partition -> partition.tiering().uploadLagBytes())
                .sum();
        String cause = lagging.stream()
                .flatMap(partition -> partition.tiering().error().stream())
                .findFirst()
                .orElse("uploads are more than " + MAX_UPLOAD_LAG.toMinutes()
                        + " min behind; check the bandwidth to the object store");
        String names = Problem.names(lagging.stream().map(PartitionHealth::id).toList());
        return List.of(Problem.warning(
                "UPLOAD_LAG",
                Problem.CLUSTER,
                "segments of " + names + " stay on the local disks (" + (bytes >> 20) + " MiB to upload): " + cause));
    }
}
