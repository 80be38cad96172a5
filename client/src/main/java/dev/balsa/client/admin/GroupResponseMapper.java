package dev.balsa.client.admin;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.proto.v1.DescribeGroupResponse;
import dev.balsa.proto.v1.GetGroupLagResponse;
import dev.balsa.proto.v1.GroupMember;
import dev.balsa.proto.v1.GroupPartitions;
import dev.balsa.proto.v1.GroupRebalance;
import dev.balsa.proto.v1.PartitionLag;
import dev.balsa.proto.v1.ResetOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Converts protobuf group responses to admin API types. */
final class GroupResponseMapper {
    private static final String STATE_PREFIX = "GROUP_STATE_";
    private static final String CAUSE_PREFIX = "REBALANCE_CAUSE_";

    private GroupResponseMapper() {}

    static GroupListing listing(dev.balsa.proto.v1.GroupListing group) {
        return new GroupListing(
                group.getGroup(),
                stripPrefix(group.getState().name(), STATE_PREFIX),
                group.getMembers(),
                group.getCoordinatorId(),
                group.getProtocolType());
    }

    private static String stripPrefix(String name, String prefix) {
        return name.startsWith(prefix) ? name.substring(prefix.length()) : name;
    }

    static GroupDescription description(DescribeGroupResponse response) {
        return new GroupDescription(
                response.getGroup(),
                stripPrefix(response.getState().name(), STATE_PREFIX),
                response.getGroupEpoch(),
                response.getAssignor(),
                response.hasCoordinator() ? response.getCoordinator().getLeaderId() : -1,
                response.getMembersList().stream()
                        .map(GroupResponseMapper::member)
                        .toList(),
                response.getHistoryList().stream()
                        .map(GroupResponseMapper::rebalance)
                        .toList(),
                response.getProtocolType());
    }

    private static GroupDescription.Member member(GroupMember member) {
        return new GroupDescription.Member(
                member.getMemberId(),
                member.getInstanceId(),
                member.getClientId(),
                member.getClientHost(),
                member.getMemberEpoch(),
                member.getSubscription().getTopicsList(),
                member.getSubscription().getTopicPattern(),
                partitions(member.getAssignedList()),
                partitions(member.getRevokingList()),
                partitions(member.getAwaitedList()),
                member.getAway(),
                member.getLastHeartbeatMs());
    }

    private static List<TopicPartition> partitions(List<GroupPartitions> topics) {
        List<TopicPartition> partitions = new ArrayList<>();
        for (GroupPartitions topic : topics) {
            String name = topic.getTopic().isEmpty() ? topic.getTopicId() : topic.getTopic();
            topic.getPartitionsList().forEach(partition -> partitions.add(new TopicPartition(name, partition)));
        }
        return partitions;
    }

    private static GroupDescription.Rebalance rebalance(GroupRebalance rebalance) {
        return new GroupDescription.Rebalance(
                rebalance.getGroupEpoch(),
                rebalance.getStartedAtMs(),
                rebalance.hasCompletedAtMs() ? OptionalLong.of(rebalance.getCompletedAtMs()) : OptionalLong.empty(),
                rebalance.getEventsList().stream()
                        .map(event -> new GroupDescription.Event(
                                stripPrefix(event.getCause().name(), CAUSE_PREFIX),
                                event.getMemberId(),
                                event.getInstanceId(),
                                event.getClientId(),
                                event.getClientHost(),
                                event.getDetail()))
                        .toList(),
                rebalance.getMoreEvents(),
                rebalance.getMembers(),
                rebalance.getPartitions(),
                rebalance.getMovedPartitions());
    }

    static GroupLag lag(GetGroupLagResponse response) {
        return new GroupLag(
                response.getGroup(),
                response.getAsOfMs(),
                response.getPartitionsList().stream()
                        .map(GroupResponseMapper::lag)
                        .toList(),
                response.getLagRecords(),
                response.getLagMs(),
                response.getUncountedPartitions());
    }

    private static GroupLag.Partition lag(PartitionLag lag) {
        return new GroupLag.Partition(
                PartitionMessages.fromProto(lag.getTarget()),
                lag.getMemberId(),
                lag.getClientId(),
                lag.hasCommittedOffset() ? OptionalLong.of(lag.getCommittedOffset()) : OptionalLong.empty(),
                lag.getLogStartOffset(),
                lag.getHighWatermark(),
                lag.getLagRecords(),
                lag.getLagMs(),
                lag.hasError() ? lag.getError().getMessage() : "");
    }

    static OffsetChange change(ResetOffset reset) {
        return new OffsetChange(
                PartitionMessages.fromProto(reset.getTarget()),
                reset.hasOldOffset() ? OptionalLong.of(reset.getOldOffset()) : OptionalLong.empty(),
                reset.getNewOffset(),
                reset.getLogStartOffset(),
                reset.getHighWatermark(),
                reset.hasError() ? reset.getError().getMessage() : "");
    }
}
