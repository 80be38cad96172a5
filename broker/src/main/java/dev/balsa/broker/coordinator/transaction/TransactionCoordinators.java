package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.coordinator.CoordinatorRegistry;
import dev.balsa.broker.coordinator.transaction.TransactionHoldings.Held;
import dev.balsa.broker.coordinator.transaction.TransactionalId.Outcome;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The registry of this broker's transaction coordinator replicas. Thread-safe. */
public final class TransactionCoordinators extends CoordinatorRegistry<TransactionCoordinator, StoredTransactions> {
    /** The internal topic that stores transactional ids. */
    public static final String TOPIC = TopicName.TRANSACTIONS;

    private final TransactionDependencies dependencies;
    private final Map<Outcome, Long> ended = new ConcurrentHashMap<>();
    private final Rejections rejections = new Rejections();

    public TransactionCoordinators(RaftHost host, TransactionDependencies dependencies) {
        super(host, dependencies.stores(), dependencies.worker(), dependencies.wallClock());
        this.dependencies = dependencies;
    }

    @Override
    protected TransactionCoordinator create(int partition, RaftGroup group, StoredTransactions store) {
        return new TransactionCoordinator(
                partition, group, dependencies, store, outcome -> ended.merge(outcome, 1L, Long::sum), rejections);
    }

    /** The number of transactions that this broker has ended with this outcome since it started. */
    public long ended(Outcome outcome) {
        return ended.getOrDefault(outcome, 0L);
    }

    /** @param partitions of the transactions topic, which have equal shares of each limit */
    public List<LimitUsage> limits(int partitions, HeapAccount heap) {
        TransactionSettings settings = dependencies.settings();
        return List.of(
                rejections
                        .usage(
                                Limit.TRANSACTIONAL_IDS,
                                fullest(replica -> replica.state().ids().sizes().count()) * partitions,
                                settings.maxIds() * partitions)
                        .heldBy(largest(
                                replica -> replica.state()
                                        .holdings()
                                        .largest(Held::ids, settings.maxIds() - replica.idCount()),
                                partitions)),
                rejections
                        .usage(
                                Limit.TRANSACTION_MEMORY,
                                fullest(replica -> replica.state().ids().sizes().activeBytes()) * partitions,
                                settings.maxStateBytes() * partitions)
                        .heldBy(largest(
                                replica -> replica.state()
                                        .holdings()
                                        .largest(Held::activeBytes, settings.maxStateBytes() - replica.activeBytes()),
                                partitions))
                        .orFuller(heap));
    }
}
