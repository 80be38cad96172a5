package dev.balsa.broker.cluster.health;

import dev.balsa.broker.cluster.replica.RebuildTrigger;
import dev.balsa.broker.metadata.PartitionId;
import java.util.ArrayList;
import java.util.List;

/** Reports this broker's replicas that have lost their saved state. */
public record StateLossHealth(RebuildTrigger rebuilds) implements HealthCheck {
    @Override
    public List<Problem> checkBroker(int brokerId) {
        List<Problem> problems = new ArrayList<>();
        List<PartitionId> pending = rebuilds.pendingLosses();
        if (!pending.isEmpty()) {
            problems.add(Problem.error(
                    "STATE_INCOMPLETE",
                    brokerId,
                    "broker " + brokerId + " has lost the saved state of " + Problem.names(pending)
                            + "; it rebuilds each replica once the others are a majority without it, so start their"
                            + " brokers. If the problem stays, as it does with two replicas, reassign the partition"
                            + " away from this broker and back"));
        }
        List<PartitionId> accepted = rebuilds.acceptedLosses();
        if (!accepted.isEmpty()) {
            problems.add(Problem.warning(
                    "STATE_LOST",
                    brokerId,
                    "every replica of " + Problem.names(accepted) + " has lost its saved state, and broker " + brokerId
                            + " continues from its oldest segment; the totals of queues omit earlier records, and"
                            + " producers without a later batch count as expired"));
        }
        return problems;
    }
}
