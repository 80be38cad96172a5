package dev.balsa.broker.cluster.health;

import java.util.List;

/** Keeps reporting the divergence of a broker that no longer responds. The metadata has its last report. */
public record LastDivergenceHealth() implements HealthCheck {
    @Override
    public List<Problem> checkCluster(Cluster cluster) {
        return cluster.image().membership().divergences().reported().stream()
                .filter(id -> !cluster.reports().containsKey(id))
                .map(id -> DivergenceHealth.problem(
                        id,
                        "it reported that before it stopped responding, and may hold the only copy of some records."
                                + " Start it to see the details. If its data is lost, start it with empty data"
                                + " directories, or add --force to its decommission"))
                .toList();
    }
}
