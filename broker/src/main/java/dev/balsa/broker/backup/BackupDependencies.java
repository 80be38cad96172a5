package dev.balsa.broker.backup;

import dev.balsa.broker.api.routing.LeaderLookup;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.controller.Controller;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStoreFailures;
import dev.balsa.broker.replication.time.ClusterClock;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** What the controller's side of backups needs from its broker. */
public record BackupDependencies(
        Controller controller,
        MetadataSource metadata,
        LeaderLookup leaders,
        BackupPeers peers,
        StorePeers storePeers,
        ObjectStorage objects,
        BrokerConfig config,
        ControlThread thread,
        MonotonicClock clock,
        ClusterClock clusterClock,
        Supplier<UUID> ids) {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    String clusterId() {
        return objects.keys().clusterId();
    }

    /** Reads the metadata linearizably, which fails on a deposed controller. Completes on the control thread. */
    CompletableFuture<MetadataImage> readImage() {
        return thread.adopt(controller.read(clock.nanos() + TIMEOUT_NANOS));
    }

    /** Completes on the control thread. */
    CompletableFuture<Void> submit(ControllerCommand command) {
        return thread.adopt(controller.submit(command, clock.nanos() + TIMEOUT_NANOS))
                .thenAccept(_ -> {});
    }

    /** Returns {@link LeaderAndEpoch#UNKNOWN_ID} if the partition has no known leader. */
    int leaderOf(PartitionId partition) {
        return leaders.find(partition) instanceof LeaderLookup.Route.Known known
                ? known.leader().leaderId()
                : LeaderAndEpoch.UNKNOWN_ID;
    }

    /** On the monotonic clock. */
    long millisSince(long startNanos) {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanos() - startNanos);
    }

    /** Runs a task on the object store. The future completes on the control thread, and fails as a request does. */
    <T> CompletableFuture<T> store(ObjectStorage.Pool pool, ObjectStorage.Task<T> task) {
        return thread.adopt(objects.submit(pool, task))
                .exceptionallyCompose(thrown -> Futures.failed(ObjectStoreFailures.of(thrown)));
    }
}
