package dev.balsa.client.admin;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.group.CommitOrder;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.proto.v1.DeleteGroupRequest;
import dev.balsa.proto.v1.DeleteOffsetsRequest;
import dev.balsa.proto.v1.DeletedOffset;
import dev.balsa.proto.v1.DescribeGroupRequest;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.GetGroupLagRequest;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.ListGroupsResponse;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.ResetOffsetsRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Administers consumer groups. Calls block, retry and fail like those of {@link BalsaAdmin}. Thread-safe. */
public final class GroupAdmin {
    private final BrokerCalls calls;
    private final CommitOrder resets;

    GroupAdmin(BrokerCalls calls, CommitOrder resets) {
        this.calls = calls;
        this.resets = resets;
    }

    /**
     * Returns all groups, ordered by name.
     *
     * @throws BalsaException {@code NO_LEADER} if a coordinator is unreachable; the list is never partial
     */
    public List<GroupListing> list() {
        return BrokerCalls.allPages(
                this::page,
                ListGroupsResponse::getNextPageToken,
                page -> page.getGroupsList().stream().map(GroupResponseMapper::listing));
    }

    private ListGroupsResponse page(String token) {
        ListGroupsResponse page = calls.callPreferring(
                GroupServiceGrpc.getListGroupsMethod(),
                ListGroupsRequest.newBuilder().setPageToken(token).build(),
                response -> response.getUnreachablePartitionsCount() == 0);
        if (page.getUnreachablePartitionsCount() > 0) {
            throw new BalsaException(
                    "NO_LEADER",
                    page.getUnreachablePartitionsCount() + " coordinators are unreachable; try again shortly",
                    true,
                    true,
                    null);
        }
        return page;
    }

    /** @param withHistory whether to include recent rebalances and their causes */
    public GroupDescription describe(String group, boolean withHistory) {
        return GroupResponseMapper.description(calls.call(
                GroupServiceGrpc.getDescribeGroupMethod(),
                DescribeGroupRequest.newBuilder()
                        .setGroup(group)
                        .setIncludeHistory(withHistory)
                        .build()));
    }

    /** @param topics empty for all partitions that are assigned or have a committed offset */
    public GroupLag lag(String group, Collection<String> topics) {
        return GroupResponseMapper.lag(calls.call(
                GroupServiceGrpc.getGetGroupLagMethod(),
                GetGroupLagRequest.newBuilder()
                        .setGroup(group)
                        .addAllTopics(topics)
                        .build()));
    }

    /** Returns the group's committed offsets; empty if the group does not exist. */
    public Map<TopicPartition, Long> committed(String group) {
        Map<TopicPartition, Long> committed = new LinkedHashMap<>();
        for (FetchedOffset offset : calls.call(
                        OffsetServiceGrpc.getFetchOffsetsMethod(),
                        FetchOffsetsRequest.newBuilder().setGroup(group).build())
                .getOffsetsList()) {
            if (offset.hasOffset()) {
                committed.put(PartitionMessages.fromProto(offset.getTarget()), offset.getOffset());
            }
        }
        return committed;
    }

    /**
     * Atomically resets the committed offsets of an empty group, creating the group if necessary. A reset that has
     * timed out never overwrites a later one of the same {@link BalsaAdmin}, and a retry does not shift twice.
     *
     * @param topics topics to reset entirely; if this and {@code partitions} are empty, all committed offsets are reset
     * @param dryRun only compute the changes; allowed while the group has members
     * @throws BalsaException {@code GROUP_NOT_EMPTY}
     */
    public List<OffsetChange> resetOffsets(
            String group,
            Collection<String> topics,
            Collection<TopicPartition> partitions,
            OffsetTarget target,
            boolean dryRun) {
        ResetOffsetsRequest.Builder request = ResetOffsetsRequest.newBuilder()
                .setGroup(group)
                .addAllTopics(topics)
                .setCommitterId(resets.committerId())
                .setCommitSequence(resets.nextSequence())
                .setValidateOnly(dryRun);
        partitions.forEach(partition -> request.addPartitions(PartitionMessages.toProto(partition)));
        if (target instanceof OffsetTarget.Earliest) {
            request.setEarliest(true);
        } else if (target instanceof OffsetTarget.Latest) {
            request.setLatest(true);
        } else if (target instanceof OffsetTarget.Offset at) {
            request.setOffset(at.offset());
        } else if (target instanceof OffsetTarget.At moment) {
            // Unlike toEpochMilli and toMillis, TimeUnit saturates.
            request.setTimestampMs(TimeUnit.MILLISECONDS.convert(Duration.between(Instant.EPOCH, moment.time())));
        } else if (target instanceof OffsetTarget.Ago ago) {
            request.setDurationMs(TimeUnit.MILLISECONDS.convert(ago.age()));
        } else if (target instanceof OffsetTarget.ShiftBy shift) {
            request.setShiftBy(shift.records());
        } else {
            request.setCurrent(true);
        }
        return calls.call(OffsetServiceGrpc.getResetOffsetsMethod(), request.build()).getOffsetsList().stream()
                .map(GroupResponseMapper::change)
                .toList();
    }

    /**
     * Deletes committed offsets.
     *
     * @return an error message for each partition whose offset was not deleted
     */
    public Map<TopicPartition, String> deleteOffsets(String group, Collection<TopicPartition> partitions) {
        DeleteOffsetsRequest.Builder request = DeleteOffsetsRequest.newBuilder().setGroup(group);
        partitions.forEach(partition -> request.addPartitions(PartitionMessages.toProto(partition)));
        Map<TopicPartition, String> errors = new LinkedHashMap<>();
        for (DeletedOffset offset : calls.call(OffsetServiceGrpc.getDeleteOffsetsMethod(), request.build())
                .getOffsetsList()) {
            if (offset.hasError()) {
                errors.put(
                        PartitionMessages.fromProto(offset.getTarget()),
                        offset.getError().getMessage());
            }
        }
        return errors;
    }

    /**
     * Removes a group without members, and its offsets.
     *
     * @throws BalsaException {@code GROUP_NOT_EMPTY}, {@code UNKNOWN_GROUP}
     */
    public void delete(String group) {
        calls.delete(
                GroupServiceGrpc.getDeleteGroupMethod(),
                DeleteGroupRequest.newBuilder().setGroup(group).build(),
                Reason.REASON_UNKNOWN_GROUP);
    }
}
