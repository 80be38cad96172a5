package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.ScriptedClient;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;

/**
 * Deletes the tiered records that a rollback has brought back although their objects are gone, as the errors of reads
 * and backups tell the operator to.
 */
final class ReturnedRecordsCleaner extends ScriptedClient {
    private final Deque<Map.Entry<TopicPartition, Long>> remaining = new ArrayDeque<>();

    ReturnedRecordsCleaner(ClientProcess process, SimulatedCluster cluster, Bucket bucket) {
        super(process, cluster.main());
        Map<TopicPartition, Long> ends = new TreeMap<>();
        SegmentObject.listedBy(cluster.machines()).stream()
                .filter(segment -> segment.isReleased() && bucket.wasDeleted(segment.logKey()))
                .filter(segment -> !bucket.shows(segment.logKey()))
                .forEach(segment -> ends.merge(segment.partition(), segment.nextOffset(), Math::max));
        remaining.addAll(ends.entrySet());
        next();
    }

    boolean isDone() {
        return remaining.isEmpty();
    }

    private void next() {
        if (remaining.isEmpty()) {
            rest();
            return;
        }
        TopicPartition partition = remaining.element().getKey();
        var target = dev.balsa.proto.v1.TopicPartition.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition());
        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
        request.addPartitionsBuilder().setTarget(target).setEarliest(true);
        request.addPartitionsBuilder().setTarget(target).setLatest(true);
        ask(FetchServiceGrpc.getListOffsetsMethod(), request.build(), response -> {
            long offset = Math.min(
                    remaining.element().getValue(), response.getOffsets(1).getOffset());
            if (response.getOffsets(0).getError().getReason().equals(ErrorReason.UNKNOWN_TOPIC.name())) {
                finishPartition();
            } else if (!response.getOffsetsList().stream().allMatch(ListedOffset::hasOffset)) {
                return;
            } else if (context.coverage()
                    .allows(Allowance.RETURNED_RECORDS, response.getOffsets(0).getOffset() < offset)) {
                context.rollbacks().onDeletedAgain(partition, offset);
                ask(
                        PartitionServiceGrpc.getDeleteRecordsMethod(),
                        DeleteRecordsRequest.newBuilder()
                                .setTarget(target)
                                .setBeforeOffset(offset)
                                .build(),
                        _ -> finishPartition(),
                        _ -> next());
            } else {
                finishPartition();
            }
        });
    }

    private void finishPartition() {
        remaining.remove();
        next();
    }
}
