package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * What the classes that deliver the records of queues share.
 *
 * @param leadersVersion grows when a leader changes
 * @param isInMinority whether this broker reaches at most half of the nodes
 * @param responses decodes and sends large responses
 * @param encoding builds and validates batches
 */
public record DeliveryDependencies(
        BrokerIdentity identity,
        MetadataSource metadata,
        QueueResolver resolver,
        PartitionRouter router,
        LongSupplier leadersVersion,
        BooleanSupplier isInMinority,
        DeliveryPeers peers,
        Quotas quotas,
        MonotonicClock clock,
        ScheduledExecutorService timer,
        FairExecutor responses,
        FairExecutor encoding,
        InstantSource wallClock,
        Function<RaftGroupId, ProducePolicy> producePolicies) {

    /** Never returns the replica of another topic of the same name. */
    PartitionRouter.Target route(QueueImage queue, PartitionId partition) {
        PartitionRouter.Target target = router.route(partition);
        return target instanceof PartitionRouter.Target.Local(PartitionReplica replica)
                        && !replica.topicId().equals(queue.topicId())
                ? new PartitionRouter.Target.Unavailable(Failures.noLeader(partition + " is being replaced"))
                : target;
    }

    RecordBatcher batcher(PartitionId target) throws FailureException {
        RaftGroupId group = router.group(target)
                .orElseThrow(() -> Failures.unknownTopic(target.topic()).toException());
        return new RecordBatcher(producePolicies.apply(group).batchLimit(), Math.max(0, wallClock.millis()));
    }

    Receipts receipts(String group) {
        return new Receipts(identity.clusterId(), group);
    }

    /** Returns the same future, which fails if it is not complete in time. */
    <T> CompletableFuture<T> within(long timeoutNanos, CompletableFuture<T> future) {
        Runnable expire = () -> future.completeExceptionally(new FailureException(
                ErrorReason.COMMIT_TIMEOUT,
                "the partition's leader did not commit the request in time; send it again"));
        try {
            var timeout = timer.schedule(expire, timeoutNanos, TimeUnit.NANOSECONDS);
            var _ = future.whenComplete((_, _) -> timeout.cancel(false));
        } catch (RejectedExecutionException e) {
            expire.run();
        }
        return future;
    }
}
