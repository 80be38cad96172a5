package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.metadata.TransactionRegistrar;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.produce.Registration;
import dev.balsa.raft.RaftGroupId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * The registrations of one transactional produce request. The first partition that needs one registers all partitions
 * of the request that this broker leads, in a single call. Thread-safe.
 */
final class RequestRegistration {
    private record Key(PartitionReplica replica, long producerId, short producerEpoch) {}

    private final TransactionRegistrar registrar;
    private final PartitionRouter router;
    private final String transactionalId;
    private final List<PartitionId> partitions;
    private final Map<Key, CompletableFuture<Registration.Outcome>> started = new HashMap<>();

    RequestRegistration(
            TransactionRegistrar registrar,
            PartitionRouter router,
            String transactionalId,
            List<PartitionId> partitions) {
        this.registrar = registrar;
        this.router = router;
        this.transactionalId = transactionalId;
        this.partitions = partitions;
    }

    Registration of(PartitionReplica replica) {
        return (producerId, producerEpoch) -> start(new Key(replica, producerId, producerEpoch));
    }

    private synchronized CompletableFuture<Registration.Outcome> start(Key key) {
        if (!started.containsKey(key)) {
            register(key);
        }
        return Objects.requireNonNull(started.get(key));
    }

    private void register(Key key) {
        Map<PartitionReplica, Long> appliedIndexes = new LinkedHashMap<>();
        appliedIndexes.put(key.replica(), key.replica().appliedIndex());
        // Later calls are for another producer or epoch, or for a partition whose leader has just moved here.
        if (started.isEmpty()) {
            for (PartitionId partition : partitions) {
                if (router.route(partition) instanceof PartitionRouter.Target.Local(PartitionReplica replica)) {
                    appliedIndexes.putIfAbsent(replica, replica.appliedIndex());
                }
            }
        }
        List<RaftGroupId> groups =
                appliedIndexes.keySet().stream().map(PartitionReplica::group).toList();
        // As a dependent stage, an exception of the registrar fails the write instead of halting the calling replica.
        CompletableFuture<Long> number = CompletableFuture.completedFuture(
                        new TransactionIdentity(transactionalId, key.producerId(), key.producerEpoch()))
                .thenCompose(transaction -> registrar.register(transaction, groups));
        appliedIndexes.forEach((replica, sinceIndex) -> started.put(
                new Key(replica, key.producerId(), key.producerEpoch()),
                number.handle((registered, thrown) -> registered == null
                        ? new Registration.Outcome.Rejected(Futures.failure(thrown))
                        : new Registration.Outcome.Registered(registered, sinceIndex))));
    }
}
