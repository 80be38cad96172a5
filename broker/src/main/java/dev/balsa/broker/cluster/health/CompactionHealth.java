package dev.balsa.broker.cluster.health;

import dev.balsa.broker.partition.compaction.LogCleaner;
import java.util.List;

/** Reports the replicas that this broker cannot compact. */
public record CompactionHealth(LogCleaner cleaner) implements HealthCheck {
    @Override
    public List<Problem> checkBroker(int brokerId) {
        List<String> failures = cleaner.stats().failures();
        if (failures.isEmpty()) {
            return List.of();
        }
        String message = "broker " + brokerId + " cannot compact " + failures.size()
                + " replicas and keeps retrying; see its log. The first is " + failures.getFirst();
        return List.of(Problem.error("COMPACTION_FAILED", brokerId, message));
    }
}
