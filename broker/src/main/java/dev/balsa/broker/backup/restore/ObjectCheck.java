package dev.balsa.broker.backup.restore;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.StoredObject;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Checks that every object of a restore exists with its size, and that the brokers can hold its batches. */
record ObjectCheck(RestoreDependencies dependencies, RestoreTasks tasks) {
    /** @param onChecked called on the control thread */
    CompletableFuture<Void> run(RestorePlan plan, Consumer<RestorePlan.Partition> onChecked) {
        return requirePresent(plan.groups())
                .thenCompose(_ -> requirePresent(plan.transactions()))
                .thenCompose(_ -> tasks.forEach(
                        plan.partitions(),
                        RestoreTasks.PARALLELISM,
                        partition -> tasks.onStore(partition::read)
                                .thenCompose(backup -> check(partition.id(), backup))
                                .thenRun(() -> onChecked.accept(partition))));
    }

    private CompletableFuture<Void> check(PartitionId partition, PartitionBackup backup) {
        BatchLimit limit = dependencies.brokers().stream()
                .map(dependencies.batchLimits()::apply)
                .reduce(BatchLimit.HIGHEST, BatchLimit::min);
        return backup.getMaxBatchBytes() > limit.maxBytes()
                ? Futures.failed(limit.exceededBy(partition + ": ", backup.getMaxBatchBytes()))
                : requirePresent(backup.getObjectsList());
    }

    private CompletableFuture<Void> requirePresent(List<StoredObject> objects) {
        return tasks.forEach(
                objects,
                RestoreTasks.PARALLELISM,
                object -> tasks.onStore(store -> {
                    OptionalLong size = store.head(object.getKey());
                    if (size.orElse(-1) != object.getSizeBytes()) {
                        throw new ObjectStoreException(
                                ObjectStoreException.Kind.CORRUPT,
                                "the object " + object.getKey()
                                        + (size.isEmpty() ? " is missing" : " has a wrong size"));
                    }
                    return object;
                }));
    }
}
