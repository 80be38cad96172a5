package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Gatherers;

/**
 * Raises committed offsets to the log start after a forced promotion. The log start follows the source sooner than the
 * offsets do, and a consumer with {@code auto.offset.reset=latest} would go from below it to the end.
 */
record TrailingOffsets(Tasks tasks, CopyCluster copy) {
    /** Returns notes on the groups that it has changed, or could not check. */
    List<String> raise(List<PartitionState> partitions) {
        var listed = copy.startOffsets(partitions);
        Map<TopicPartition, Long> starts = new HashMap<>();
        listed.values().forEach((partition, offset) -> starts.put(partition.name(), offset));
        starts.values().removeIf(offset -> offset == 0);
        String unchecked =
                "reset any offsets below the log start with `balsa group reset-offsets`, since they were not checked for ";
        List<String> notes = new ArrayList<>();
        if (!listed.errors().isEmpty()) {
            notes.add(unchecked + Texts.some(listed.errors().keySet()));
        }
        try {
            var raised =
                    tasks.forEach(starts.isEmpty() ? List.<String>of() : copy.groups(), group -> raise(group, starts));
            raised.values().values().removeIf(List::isEmpty);
            raised.values()
                    .forEach((group, own) ->
                            notes.add("group " + group + " continues at the log start of " + Texts.some(own)));
            notes.addAll(Texts.errors(unchecked + "group ", raised.errors()));
        } catch (MirrorException e) {
            notes.add(unchecked + "any group: " + e.getMessage());
        }
        return notes;
    }

    private List<TopicPartition> raise(String group, Map<TopicPartition, Long> starts) {
        List<OffsetCommit> commits = new ArrayList<>();
        var fetch = FetchOffsetsRequest.newBuilder().setGroup(group).build();
        for (FetchedOffset each :
                copy.call(OffsetServiceGrpc.getFetchOffsetsMethod(), fetch).getOffsetsList()) {
            long startOffset = starts.getOrDefault(PartitionMessages.fromProto(each.getTarget()), 0L);
            if (each.hasOffset() && each.getOffset() >= 0 && each.getOffset() < startOffset) {
                commits.add(OffsetCommit.newBuilder()
                        .setTarget(each.getTarget())
                        .setTopicId(each.getTopicId())
                        .setOffset(startOffset)
                        .setMetadata(each.getMetadata())
                        .setExpectedOffset(each.getOffset())
                        .build());
            }
        }
        return commits.stream()
                .gather(Gatherers.windowFixed(GroupSync.MAX_OFFSETS))
                .map(some -> CommitOffsetsRequest.newBuilder()
                        .setGroup(group)
                        .addAllOffsets(some)
                        .build())
                .flatMap(request ->
                        copy.call(OffsetServiceGrpc.getCommitOffsetsMethod(), request).getOffsetsList().stream())
                // A mismatch means that an application, or an earlier attempt, has committed since.
                .filter(result -> !result.hasError())
                .map(result -> PartitionMessages.fromProto(result.getTarget()))
                .toList();
    }
}
