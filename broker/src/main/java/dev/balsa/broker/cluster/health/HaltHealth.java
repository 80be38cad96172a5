package dev.balsa.broker.cluster.health;

import dev.balsa.broker.cluster.replica.HaltRecovery;
import java.util.List;
import java.util.stream.Stream;

/** Explains why a few of this broker's replicas have halted within the last day. */
public record HaltHealth(HaltRecovery recovery) implements HealthCheck {
    @Override
    public List<Problem> checkBroker(int brokerId) {
        return Stream.concat(recovery.reports().stream(), recovery.diverged().unverifiedReports().stream())
                .map(halt -> Problem.warning("REPLICA_HALTED", brokerId, "on broker " + brokerId + ", " + halt))
                .toList();
    }
}
