package dev.balsa.broker.backup.restore;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.GetRestoreProgressResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;

/** Rejects a restore whose replicas the disks have no room for, if they are spread evenly as new ones are. */
record SpaceCheck(RestoreDependencies dependencies) {
    CompletableFuture<Void> require(RestorePlan plan, ToLongFunction<RestorePlan.Partition> localBytes) {
        List<Integer> brokers = dependencies.brokers().stream()
                .filter(dependencies.isAlive()::test)
                .toList();
        long totalBytes = 0;
        long largestBytes = 0;
        for (RestorePlan.Partition partition : plan.partitions()) {
            long bytes = localBytes.applyAsLong(partition);
            totalBytes += bytes * Math.min(brokers.size(), partition.topic().replicationFactor());
            largestBytes = Math.max(largestBytes, bytes);
        }
        long neededBytes = Math.max(largestBytes, totalBytes / Math.max(1, brokers.size()));
        return Futures.all(brokers.stream()
                        .map(broker -> require(broker, neededBytes))
                        .toList())
                .thenAccept(_ -> {});
    }

    /** A broker that does not respond still stops before its disk is full. */
    private CompletableFuture<Void> require(int broker, long neededBytes) {
        return dependencies
                .peers()
                .progress(broker, 0)
                .exceptionally(_ -> GetRestoreProgressResponse.getDefaultInstance())
                .thenCompose(report -> report.hasRoomBytes() && report.getRoomBytes() < neededBytes
                        ? Futures.failed(
                                failure("the restore needs " + Math.ceilDiv(neededBytes, 1 << 20) + " MiB on broker "
                                        + broker + ", which has " + (report.getRoomBytes() >> 20) + " MiB to spare"))
                        : CompletableFuture.completedFuture(null));
    }

    /** Unlike {@code DISK_FULL}, which clients retry, it ends the restore. */
    static Failure failure(String cause) {
        return Failure.of(
                ErrorReason.INVALID_REQUEST,
                cause + "; free or add disk space, or restore fewer topics or with a lower --replication-factor");
    }
}
