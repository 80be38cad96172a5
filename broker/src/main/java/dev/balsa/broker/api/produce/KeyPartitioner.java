package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.Record;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Chooses the partitions of writes that name none. A write whose keys it cannot follow is rejected, and never sent to
 * partition 0 instead. Thread-safe.
 */
public final class KeyPartitioner {
    private static final String ONE_PARTITION =
            "a write with producer, leader_epoch or expected_end_offset applies to one partition";

    private final WritePath.Dependencies shared;
    private final AccessControl accessControl;
    private final AtomicLong rotation = new AtomicLong();

    KeyPartitioner(WritePath.Dependencies shared, AccessControl accessControl) {
        this.shared = shared;
        this.accessControl = accessControl;
    }

    /**
     * Splits the writes of a produce request, after creating unknown topics if that is enabled. Fails with
     * {@code INVALID_REQUEST} or {@code THROTTLED}.
     *
     * @param sizeBytes charged to the produce budget meanwhile
     */
    public CompletableFuture<List<SplitWrite>> split(
            RequestContext context, List<PartitionWrite> writes, long sizeBytes) {
        // The forwarding broker has chosen already.
        return Interception.isForwarded(context)
                ? unsplit(writes)
                : choose(context, writes, sizeBytes, rotation::getAndIncrement);
    }

    /**
     * Like {@link #split}, but with the same result for every attempt that sees the same partition counts.
     */
    public CompletableFuture<List<SplitWrite>> splitTransaction(
            RequestContext context, List<PartitionWrite> writes, long sizeBytes, long sequence) {
        return choose(context, writes, sizeBytes, () -> sequence);
    }

    /** Whether {@link #split} might choose a partition other than 0. */
    public boolean needsSplit(RequestContext context, List<PartitionWrite> writes) throws FailureException {
        for (PartitionWrite write : writes) {
            if (leavesChoice(write)) {
                SplitWrite split = splitOne(accessControl.of(context), write, Map.of(), 0);
                // An unknown topic may be created before the keys reach it.
                ErrorReason undecided =
                        write.hasEncodedBatch() ? ErrorReason.INVALID_REQUEST : ErrorReason.UNKNOWN_TOPIC;
                if ((split.failure() != null && split.failure().reason() == undecided)
                        || write.getTarget().hasPartition()
                        || split.parts().stream()
                                .anyMatch(part -> part.write().getTarget().getPartition() != 0)) {
                    return true;
                }
            }
        }
        return false;
    }

    private CompletableFuture<List<SplitWrite>> choose(
            RequestContext context, List<PartitionWrite> writes, long sizeBytes, LongSupplier spread) {
        return accessControl.serve(context, access -> {
            List<String> topics = new ArrayList<>();
            for (PartitionWrite write : writes) {
                if (leavesChoice(write)) {
                    topics.add(write.getTarget().getTopic());
                }
            }
            if (topics.isEmpty()) {
                return unsplit(writes);
            }
            Failures.checkRange("the number of writes", writes.size(), 1, ProduceApi.MAX_WRITES);
            ByteBudget.Share share = context.memory().produceShare();
            if (!shared.budget().tryAcquire(share, sizeBytes)) {
                throw WritePath.overBudget().toException();
            }
            return Futures.attempt(() -> shared.topics().ensure(access, WritePath.creatable(access, topics)))
                    .whenComplete((_, _) -> shared.budget().release(share, sizeBytes))
                    .thenCompose(
                            uncreated -> Futures.of(() -> splitAll(access, writes, uncreated, spread.getAsLong())));
        });
    }

    private List<SplitWrite> splitAll(
            Access access, List<PartitionWrite> writes, Map<String, Failure> uncreated, long spread)
            throws FailureException {
        List<SplitWrite> all = new ArrayList<>();
        int parts = 0;
        for (PartitionWrite write : writes) {
            SplitWrite split =
                    leavesChoice(write) ? splitOne(access, write, uncreated, spread) : SplitWrite.of(write, 0, 0);
            if (split.failure() != null) {
                shared.router().observer().onProduceError(split.failure().reason());
            }
            if (isForOnePartition(write) && split.parts().size() > 1) {
                throw invalid(ONE_PARTITION + ", but the keys belong to several, so send one write for each");
            }
            parts += split.parts().size();
            Failures.checkRange("the number of writes after partitioning by key", parts, 0, ProduceApi.MAX_WRITES);
            all.add(split);
        }
        return all;
    }

    private SplitWrite splitOne(Access access, PartitionWrite write, Map<String, Failure> uncreated, long spread) {
        String topic = write.getTarget().getTopic();
        try {
            access.require(AclOperation.WRITE, Resource.topic(topic));
            int partitionCount = shared.router().partitionCount(topic);
            if (!write.hasEncodedBatch()) {
                return SplitWrite.of(write, partitionCount, spread);
            }
            if (partitionCount > 1) {
                throw invalid("the broker does not read the keys of an encoded batch");
            }
            return SplitWrite.of(write, 0, 0);
        } catch (FailureException e) {
            return new SplitWrite(write, 0, List.of(), uncreated.getOrDefault(topic, e.failure()));
        }
    }

    /** @throws FailureException if the write clearly asks for a choice that the broker cannot make */
    private static boolean leavesChoice(PartitionWrite write) throws FailureException {
        boolean isAny = write.getTarget().getPartition() == SplitWrite.ANY_PARTITION;
        List<Record> records = write.getRecords().getRecordsList();
        if (!isAny) {
            return !write.getTarget().hasPartition()
                    && (write.hasEncodedBatch() || records.stream().anyMatch(SplitWrite::hasKey));
        }
        if (records.isEmpty()) {
            throw invalid("the broker chooses partitions only for a list of records");
        }
        if (isForOnePartition(write) && !records.stream().allMatch(SplitWrite::hasKey)) {
            throw invalid(ONE_PARTITION + ", but a record without a key may go to any");
        }
        return true;
    }

    /** Sequences, epochs and offsets are all counted per partition. */
    private static boolean isForOnePartition(PartitionWrite write) {
        return write.hasProducer() || write.getLeaderEpoch() != 0 || write.hasExpectedEndOffset();
    }

    private static CompletableFuture<List<SplitWrite>> unsplit(List<PartitionWrite> writes) {
        return CompletableFuture.completedFuture(
                writes.stream().map(write -> SplitWrite.of(write, 0, 0)).toList());
    }

    private static FailureException invalid(String cause) {
        return FailureException.invalid(cause + "; name the partition in the target");
    }
}
