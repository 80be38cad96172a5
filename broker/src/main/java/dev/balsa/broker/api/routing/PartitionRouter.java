package dev.balsa.broker.api.routing;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.ReplicaView;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Routes partition requests to the local replica or to the leader on another broker. Thread-safe. */
public final class PartitionRouter {
    public sealed interface Target {
        /** The local replica is the leader, or was last known to be and reports the error itself. */
        record Local(PartitionReplica replica) implements Target {}

        record Remote(PartitionId partition, LeaderAndEpoch leader) implements Target {
            public Failure notLeader() {
                return Failure.of(
                                ErrorReason.NOT_LEADER,
                                "broker " + leader.leaderId() + " leads " + partition + "; send the request there")
                        .withLeader(leader);
            }
        }

        record Unavailable(Failure failure) implements Target {}
    }

    /** Serves one item of a request on the local replica, and calls exactly one of the callbacks. */
    public interface LocalHandler<Q, T> {
        void handle(Q item, PartitionReplica replica, Consumer<T> onValue, Consumer<Failure> onFailure);
    }

    private final int brokerId;
    private final LeaderLookup lookup;
    private final Replicas replicas;
    private final RequestObserver observer;

    public PartitionRouter(int brokerId, LeaderLookup lookup, Replicas replicas, RequestObserver observer) {
        this.brokerId = brokerId;
        this.lookup = lookup;
        this.replicas = replicas;
        this.observer = observer;
    }

    public RequestObserver observer() {
        return observer;
    }

    public Target route(PartitionId partition) {
        try {
            TopicName.checkForUsers(partition.topic());
        } catch (FailureException e) {
            return new Target.Unavailable(e.failure());
        }
        Failure restoring = lookup.restoreInProgress(partition.topic());
        if (restoring != null) {
            return new Target.Unavailable(restoring);
        }
        PartitionReplica replica = replicas.find(partition);
        if (replica != null && replica.view().leads()) {
            return new Target.Local(replica);
        }
        return switch (lookup.find(partition)) {
            case LeaderLookup.Route.UnknownTopic() -> new Target.Unavailable(unknownTopic(partition));
            case LeaderLookup.Route.UnknownPartition(int partitions) ->
                new Target.Unavailable(unknownPartition(partition, partitions));
            case LeaderLookup.Route.Known known -> target(partition, latestLeader(known, replica), replica);
        };
    }

    /** @param denial why the request may not use the partition, or null */
    public Target route(PartitionId partition, @Nullable Failure denial) {
        return denial == null ? route(partition) : new Target.Unavailable(denial);
    }

    /** Returns the number of partitions of a user's topic in this broker's metadata. */
    public int partitionCount(String topic) throws FailureException {
        TopicName.checkForUsers(topic);
        PartitionId beyond = new PartitionId(topic, Integer.MAX_VALUE);
        if (lookup.find(beyond) instanceof LeaderLookup.Route.UnknownPartition(int count)) {
            return count;
        }
        throw Objects.requireNonNullElse(lookup.restoreInProgress(topic), unknownTopic(beyond))
                .toException();
    }

    /** Returns the partition's Raft group, which differs if its topic is deleted and created again. */
    public Optional<RaftGroupId> group(PartitionId partition) {
        return lookup.find(partition) instanceof LeaderLookup.Route.Known known
                ? Optional.of(known.group())
                : Optional.empty();
    }

    /** @throws FailureException unless the partition is routed to this broker */
    public PartitionReplica localLeader(PartitionId partition) throws FailureException {
        return switch (route(partition)) {
            case Target.Local(PartitionReplica replica) -> replica;
            case Target.Remote remote -> throw new RedirectException(remote.notLeader());
            case Target.Unavailable(Failure failure) -> throw failure.toException();
        };
    }

    /**
     * Returns this broker's replica of a user's partition, whatever its role. Null if it has none, or only one of a
     * deleted topic or of a group that does not list it.
     */
    public @Nullable PartitionReplica localMember(PartitionId partition) {
        PartitionReplica replica = TopicName.isInternal(partition.topic()) ? null : replicas.find(partition);
        return replica != null
                        && replica.isMember()
                        && lookup.restoreInProgress(partition.topic()) == null
                        && group(partition).equals(Optional.of(replica.group()))
                ? replica
                : null;
    }

    /**
     * Serves the local items of a request in order on the calling thread, and forwards the others with one request
     * per leader.
     *
     * @param targetOf usually the {@link #route} of the item's partition
     * @param forwarding if null, the items of other leaders fail with {@code NOT_LEADER}
     * @return one result per item, in order
     */
    public <Q, T> CompletableFuture<List<Result<T>>> fanOut(
            List<Q> items,
            Function<Q, Target> targetOf,
            @Nullable Forwarding<List<Q>, T> forwarding,
            long timeoutNanos,
            LocalHandler<Q, T> local) {
        FanOut<Q, T> remote = forwarding == null ? null : new FanOut<>(forwarding);
        List<CompletableFuture<Result<T>>> results = new ArrayList<>(items.size());
        for (Q item : items) {
            CompletableFuture<Result<T>> result = new CompletableFuture<>();
            Consumer<T> succeed = value -> result.complete(new Result.Ok<>(value));
            Consumer<Failure> fail = failure -> result.complete(new Result.Failed<>(failure));
            switch (targetOf.apply(item)) {
                case Target.Local(PartitionReplica replica) -> local.handle(item, replica, succeed, fail);
                case Target.Remote other -> {
                    if (remote == null) {
                        fail.accept(other.notLeader());
                    } else {
                        remote.add(other.leader().leaderId(), item, forwarded -> forwarded.match(succeed, fail));
                    }
                }
                case Target.Unavailable(Failure failure) -> fail.accept(failure);
            }
            results.add(result);
        }
        if (remote != null) {
            remote.send(timeoutNanos);
        }
        return Futures.all(results);
    }

    /** Serves a request for a single partition if it is routed to this broker. */
    public <T> CompletableFuture<T> serve(PartitionId partition, LocalHandler<PartitionId, T> local) {
        CompletableFuture<T> result = new CompletableFuture<>();
        try {
            local.handle(
                    partition,
                    localLeader(partition),
                    result::complete,
                    failure -> result.completeExceptionally(failure.toException()));
        } catch (FailureException e) {
            result.completeExceptionally(e);
        }
        return result;
    }

    /** The local replica learns of a new term before the leadership table does. */
    private LeaderAndEpoch latestLeader(LeaderLookup.Route.Known known, @Nullable PartitionReplica replica) {
        if (replica == null || !replica.group().equals(known.group())) {
            return known.leader();
        }
        ReplicaView view = replica.view();
        boolean newer = view.term() > known.leader().leaderEpoch()
                || (view.term() == known.leader().leaderEpoch() && view.leaderId() != LeaderAndEpoch.UNKNOWN_ID);
        return newer ? new LeaderAndEpoch(view.leaderId(), view.term()) : known.leader();
    }

    private Target target(PartitionId partition, LeaderAndEpoch leader, @Nullable PartitionReplica replica) {
        if (leader.leaderId() == brokerId && replica != null) {
            return new Target.Local(replica);
        }
        if (!leader.isKnown() || leader.leaderId() == brokerId) {
            return new Target.Unavailable(Failures.noLeader("no leader of " + partition + " is known at the moment"));
        }
        return new Target.Remote(partition, leader);
    }

    private static Failure unknownTopic(PartitionId partition) {
        return Failure.of(
                ErrorReason.UNKNOWN_TOPIC,
                "there is no topic " + TopicName.quoted(partition.topic())
                        + "; create it first, or wait a moment if it was created just now");
    }

    private static Failure unknownPartition(PartitionId partition, int partitions) {
        return Failure.of(
                        ErrorReason.UNKNOWN_PARTITION,
                        "topic " + TopicName.quoted(partition.topic()) + " has partitions 0 to " + (partitions - 1)
                                + ", not " + partition.partition())
                .with("partitions", Integer.toString(partitions));
    }

    /** Returns {@code UNKNOWN_TOPIC} if the request names a topic id other than the replica's, and otherwise null. */
    public static @Nullable Failure topicMismatch(PartitionReplica replica, @Nullable UUID topicId) {
        return topicId == null || topicId.equals(replica.topicId())
                ? null
                : Failure.of(
                        ErrorReason.UNKNOWN_TOPIC,
                        "topic " + TopicName.quoted(replica.partition().topic()) + " has id " + replica.topicId()
                                + ", not " + topicId
                                + "; refresh the metadata, and discard the offsets of the deleted topic");
    }
}
