package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.coordinator.CoordinatorRegistry;
import dev.balsa.broker.coordinator.transaction.TransactionalId.Outcome;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The registry of this broker's transaction coordinator replicas. Thread-safe. */
public final class TransactionCoordinators extends CoordinatorRegistry<TransactionCoordinator, StoredTransactions> {
    /** The internal topic that stores transactional ids. */
    public static final String TOPIC = "__transactions";

    private final TransactionDependencies dependencies;
    private final Map<Outcome, Long> ended = new ConcurrentHashMap<>();

    public TransactionCoordinators(RaftHost host, TransactionDependencies dependencies) {
        super(host, dependencies.stores(), dependencies.worker(), dependencies.wallClock());
        this.dependencies = dependencies;
    }

    @Override
    protected TransactionCoordinator create(int partition, RaftGroup group, StoredTransactions store) {
        return new TransactionCoordinator(
                partition, group, dependencies, store, outcome -> ended.merge(outcome, 1L, Long::sum));
    }

    /** The number of transactions that this broker has ended with this outcome since it started. */
    public long ended(Outcome outcome) {
        return ended.getOrDefault(outcome, 0L);
    }
}
