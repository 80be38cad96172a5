package dev.balsa.broker.api.produce;

import com.google.protobuf.UnknownFieldSet;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.common.record.Murmur2;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.WritePart;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One write of a request, divided among partitions.
 *
 * @param partitionCount the count by which the broker chose the partitions, or 0 if it did not choose
 * @param parts in ascending order of partition; empty exactly if there is a failure
 * @param failure why no partition could be chosen, or null
 */
public record SplitWrite(
        PartitionWrite original,
        int partitionCount,
        List<Part> parts,
        @Nullable Failure failure) {
    /** The partition that lets the broker choose for records without a key too. */
    static final int ANY_PARTITION = -1;

    /** @param recordIndexes the positions of its records in the original; empty if it is the original */
    public record Part(PartitionWrite write, List<Integer> recordIndexes) {}

    /** @param spread selects the partition of keyless records that may go to any */
    public static SplitWrite of(PartitionWrite write, int partitionCount, long spread) {
        if (partitionCount == 0) {
            return new SplitWrite(write, 0, List.of(new Part(write, List.of())), null);
        }
        int keyless = write.getTarget().getPartition() == ANY_PARTITION ? Math.floorMod(spread, partitionCount) : 0;
        List<Record> records = write.getRecords().getRecordsList();
        Map<Integer, List<Integer>> byPartition = new TreeMap<>();
        for (int i = 0; i < records.size(); i++) {
            Record each = records.get(i);
            int partition = hasKey(each) ? Murmur2.partition(each.getKey().toByteArray(), partitionCount) : keyless;
            byPartition.computeIfAbsent(partition, _ -> new ArrayList<>()).add(i);
        }
        List<Part> parts = new ArrayList<>();
        byPartition.forEach((partition, indexes) -> {
            // Unknown fields would be forwarded once per part.
            PartitionWrite part = write.toBuilder()
                    .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                    .setTarget(CommonMessages.target(
                            new PartitionId(write.getTarget().getTopic(), partition)))
                    .setRecords(RecordList.newBuilder()
                            .addAllRecords(indexes.stream().map(records::get).toList()))
                    .build();
            parts.add(new Part(part, indexes));
        });
        return new SplitWrite(write, partitionCount, parts, null);
    }

    /** A non-empty key counts even if the client did not set {@code has_key}. */
    public static boolean hasKey(Record record) {
        return record.getHasKey() || !record.getKey().isEmpty();
    }

    /** Returns the parts of all writes, in order. */
    public static List<PartitionWrite> flatten(List<SplitWrite> writes) {
        return writes.stream()
                .flatMap(write -> write.parts().stream())
                .map(Part::write)
                .toList();
    }

    /** Combines the results of this write's parts, which it takes from those of {@link #flatten}. */
    public PartitionWriteResult result(Iterator<PartitionWriteResult> results) {
        if (failure != null) {
            return PartitionWriteResult.newBuilder()
                    .setTarget(original.getTarget())
                    .setError(CommonMessages.toPartitionError(failure))
                    .build();
        }
        if (partitionCount == 0) {
            return results.next();
        }
        List<PartitionWriteResult> own = new ArrayList<>();
        List<WritePart> messages = new ArrayList<>();
        for (Part part : parts) {
            PartitionWriteResult result = results.next();
            own.add(result);
            WritePart.Builder message = WritePart.newBuilder()
                    .setPartition(result.getTarget().getPartition())
                    .addAllRecordIndexes(part.recordIndexes());
            messages.add((result.hasError()
                            ? message.setError(result.getError())
                            : message.setAppended(result.getAppended()))
                    .build());
        }
        return (own.size() == 1 ? own.getFirst().toBuilder() : summary(own))
                .addAllParts(messages)
                .build();
    }

    private PartitionWriteResult.Builder summary(List<PartitionWriteResult> results) {
        PartitionWriteResult.Builder summary = PartitionWriteResult.newBuilder()
                .setTarget(original.getTarget().toBuilder().clearPartition());
        List<PartitionError> errors = results.stream()
                .filter(PartitionWriteResult::hasError)
                .map(PartitionWriteResult::getError)
                .toList();
        if (errors.isEmpty()) {
            int weakest = results.stream()
                    .mapToInt(result -> result.getAppended().getReachedValue())
                    .min()
                    .orElseThrow();
            return summary.setAppended(
                    Appended.newBuilder().setBaseOffset(-1).setLastOffset(-1).setReachedValue(weakest));
        }
        return summary.setError(errors.getFirst().toBuilder()
                .clearLeader()
                .setMessage(errors.size() + " of the " + results.size()
                        + " partitions of this write failed; see its parts, and resend only those that failed")
                .setDefinitelyNotWritten(
                        results.stream().allMatch(result -> result.getError().getDefinitelyNotWritten())));
    }
}
