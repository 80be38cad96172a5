package dev.balsa.broker.cluster.health;

import dev.balsa.broker.cluster.replica.HaltRecovery;
import java.util.List;

/** Explains why a few of this broker's replicas have halted within the last day. */
public record HaltHealth(HaltRecovery recovery) implements HealthCheck {
    @Override
    public List<Problem> checkBroker(int brokerId) {
        return recovery.reports().stream()
                .map(halt -> Problem.warning("REPLICA_HALTED", brokerId, "on broker " + brokerId + ", " + halt))
                .toList();
    }
}
