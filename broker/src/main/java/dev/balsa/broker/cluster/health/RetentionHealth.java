package dev.balsa.broker.cluster.health;

import dev.balsa.broker.cluster.session.MetadataBarrier;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.replication.time.MajorityClock;
import java.util.List;

/** Checks the evidence that retention needs before it removes data: the time and the topic options. */
public record RetentionHealth(MajorityClock clock, MetadataBarrier barrier) implements HealthCheck {
    /** Whether the controller does not confirm this broker's topic options, or no majority has told it the time. */
    public boolean isPaused() {
        return barrier.isBlocked() || clock.isExpiryPaused();
    }

    @Override
    public List<Problem> checkBroker(int brokerId) {
        if (!isPaused()) {
            return List.of();
        }
        String message =
                "broker " + brokerId + " has paused retention, because it cannot confirm its topic options with the"
                        + " active controller, or the time with a majority of the nodes; restore their"
                        + " connections";
        return List.of(Problem.warning("RETENTION_PAUSED", brokerId, message));
    }

    @Override
    public List<Problem> checkCluster(Cluster cluster) {
        String remedy = ", so topics keep whatever any of these values keeps; use one value in all configuration files,"
                + " or set it with `balsa config alter`";
        return TopicDefaults.of(cluster.image()).conflicts().stream()
                .map(conflict -> Problem.warning("DEFAULTS_DIFFER", Problem.CLUSTER, conflict + remedy))
                .toList();
    }
}
