package dev.balsa.broker.cluster.health;

import java.util.List;
import java.util.function.Supplier;

/** Reports each unresolved conflict between this broker's data and the cluster's. */
public record DivergenceHealth(Supplier<List<String>> conflicts) implements HealthCheck {
    @Override
    public List<Problem> checkBroker(int brokerId) {
        return conflicts.get().stream()
                .map(conflict -> problem(brokerId, conflict))
                .toList();
    }

    public static Problem problem(int brokerId, String conflict) {
        return Problem.error("DIVERGED", brokerId, "broker " + brokerId + " has diverged: " + conflict);
    }
}
