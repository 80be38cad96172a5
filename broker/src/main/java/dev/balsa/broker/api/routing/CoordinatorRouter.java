package dev.balsa.broker.api.routing;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.coordinator.Coordinator;
import dev.balsa.broker.coordinator.CoordinatorRegistry;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Routes requests to the coordinator of their key, creating the internal topic on first use. Thread-safe.
 *
 * @param <C> a local replica
 */
public abstract class CoordinatorRouter<C extends Coordinator> {
    private final String subject;
    private final int brokerId;
    private final InternalTopic topic;
    private final KnownLeaders leaders;
    private final CoordinatorRegistry<C, ?> coordinators;

    /** @param subject what a key names, for error messages */
    public CoordinatorRouter(
            String subject,
            int brokerId,
            InternalTopic topic,
            KnownLeaders leaders,
            CoordinatorRegistry<C, ?> coordinators) {
        this.subject = subject;
        this.brokerId = brokerId;
        this.topic = topic;
        this.leaders = leaders;
        this.coordinators = coordinators;
    }

    /** @throws FailureException if requests for this key cannot be served */
    protected abstract void check(String key) throws FailureException;

    public final int brokerId() {
        return brokerId;
    }

    /** The number of partitions of the internal topic, or 0 if this broker does not know the topic yet. */
    public final int partitions() {
        return topic.partitions();
    }

    public final CompletableFuture<CoordinatorLocation> find(String key) {
        return locate(key)
                .thenCompose(location ->
                        location.leader().isKnown() ? CompletableFuture.completedFuture(location) : noCoordinator());
    }

    /** Runs the action if this broker coordinates the key. */
    public final <T> CompletableFuture<T> route(String key, Function<C, CompletableFuture<T>> action) {
        return locate(key).thenCompose(location -> {
            LeaderAndEpoch leader = location.leader();
            C coordinator = coordinators.find(location.partition());
            if (coordinator != null && (coordinator.view().leads() || leader.leaderId() == brokerId)) {
                return action.apply(coordinator);
            }
            if (!leader.isKnown() || leader.leaderId() == brokerId) {
                return noCoordinator();
            }
            String message = "broker " + leader.leaderId() + " coordinates the " + subject + "; send the request there";
            return CompletableFuture.failedFuture(new RedirectException(
                    Failure.of(ErrorReason.NOT_COORDINATOR, message).withLeader(leader)));
        });
    }

    /** Runs the action on the local replica of a partition, which may be a follower. */
    public final <T> CompletableFuture<T> onReplica(int partition, Function<C, CompletableFuture<T>> action) {
        C coordinator = coordinators.find(partition);
        Failure restoring = leaders.restoreInProgress(topic.name());
        if (restoring != null) {
            return Futures.failed(restoring);
        }
        return coordinator == null ? noCoordinator() : action.apply(coordinator);
    }

    public final LeaderAndEpoch leader(int partition) {
        LeaderAndEpoch known =
                leaders.find(new PartitionId(topic.name(), partition)) instanceof LeaderLookup.Route.Known route
                        ? route.leader()
                        : LeaderAndEpoch.UNKNOWN;
        C coordinator = coordinators.find(partition);
        if (coordinator == null) {
            return known;
        }
        // The local replica learns of a new term before the leadership table does.
        var view = coordinator.view();
        return view.term() > known.leaderEpoch() ? new LeaderAndEpoch(view.leaderId(), view.term()) : known;
    }

    /** The partitions that this broker is believed to lead. */
    public final List<Integer> localPartitions() {
        return IntStream.range(0, partitions())
                .filter(partition -> leader(partition).leaderId() == brokerId)
                .boxed()
                .toList();
    }

    /** The other brokers that are believed to lead a partition. */
    public final List<Integer> remoteLeaders() {
        return IntStream.range(0, partitions())
                .mapToObj(this::leader)
                .filter(leader -> leader.isKnown() && leader.leaderId() != brokerId)
                .map(LeaderAndEpoch::leaderId)
                .distinct()
                .toList();
    }

    private CompletableFuture<CoordinatorLocation> locate(String key) {
        CompletableFuture<Boolean> created = Futures.attempt(() -> {
            check(key);
            Failure restoring = leaders.restoreInProgress(topic.name());
            if (restoring != null) {
                throw restoring.toException();
            }
            return partitions() == 0 ? topic.ensure() : CompletableFuture.completedFuture(true);
        });
        return created.thenCompose(_ -> {
            if (partitions() == 0) {
                return noCoordinator();
            }
            int partition = Coordinator.partitionOf(key, partitions());
            return CompletableFuture.completedFuture(new CoordinatorLocation(partition, leader(partition)));
        });
    }

    private <T> CompletableFuture<T> noCoordinator() {
        return Futures.failed(Failures.noLeader("the " + subject + " has no coordinator at the moment"));
    }

    /** Measures this broker's replica of a partition. Returns 0 if it has none. */
    public final long countLocal(int partition, ToLongFunction<C> count) {
        C coordinator = coordinators.find(partition);
        return coordinator == null ? 0 : count.applyAsLong(coordinator);
    }
}
