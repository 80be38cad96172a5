package dev.balsa.kafka.group;

import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaErrors;
import java.util.List;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Registers the handlers of this package. */
public final class GroupHandlers {
    private GroupHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(ApiKeys.FIND_COORDINATOR, 0, 6, FindCoordinatorRequestData.class, CoordinatorLookup::find)
                        .withNote("Groups and transactional ids."),
                ApiHandler.of(ApiKeys.JOIN_GROUP, 0, 9, JoinGroupRequestData.class, ClassicMembership::join)
                        .withErrors(KafkaErrors::join)
                        .withNote("No initial rebalance delay."),
                ApiHandler.of(ApiKeys.SYNC_GROUP, 0, 5, SyncGroupRequestData.class, ClassicMembership::sync)
                        .withErrors(KafkaErrors::generation),
                ApiHandler.of(ApiKeys.HEARTBEAT, 0, 4, HeartbeatRequestData.class, ClassicMembership::heartbeat)
                        .withErrors(KafkaErrors::generation),
                ApiHandler.of(ApiKeys.LEAVE_GROUP, 0, 5, LeaveGroupRequestData.class, ClassicMembership::leave)
                        .onCoordinator(),
                ApiHandler.of(
                                ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                                0,
                                1,
                                ConsumerGroupHeartbeatRequestData.class,
                                ConsumerMembership::heartbeat)
                        .onCoordinator()
                        .withNote("Racks are ignored. A group changes its protocol only while it is empty."),
                ApiHandler.of(ApiKeys.OFFSET_COMMIT, 2, 10, OffsetCommitRequestData.class, OffsetCommits::commit)
                        .onCoordinator()
                        .withNote("The retention time is ignored."),
                ApiHandler.of(ApiKeys.OFFSET_DELETE, 0, 0, OffsetDeleteRequestData.class, OffsetCommits::delete)
                        .onCoordinator(),
                ApiHandler.of(ApiKeys.OFFSET_FETCH, 1, 10, OffsetFetchRequestData.class, OffsetFetches::fetch)
                        .onCoordinator()
                        .withNote(
                                "The member id and epoch are ignored. A librdkafka consumer may be disconnected, and then repeats the request."),
                ApiHandler.of(ApiKeys.LIST_GROUPS, 0, 5, ListGroupsRequestData.class, GroupAdministration::list)
                        .onCoordinator(),
                ApiHandler.of(ApiKeys.DELETE_GROUPS, 0, 3, DeleteGroupsRequestData.class, GroupAdministration::delete)
                        .onCoordinator(),
                ApiHandler.of(
                                ApiKeys.DESCRIBE_GROUPS,
                                0,
                                6,
                                DescribeGroupsRequestData.class,
                                GroupDescriptions::describeAsClassic)
                        .onCoordinator()
                        .withNote("Also describes groups with server-side assignment."),
                ApiHandler.of(
                                ApiKeys.CONSUMER_GROUP_DESCRIBE,
                                0,
                                1,
                                ConsumerGroupDescribeRequestData.class,
                                GroupDescriptions::describe)
                        .onCoordinator(),
                ApiHandler.of(
                                ApiKeys.SHARE_GROUP_HEARTBEAT,
                                1,
                                1,
                                ShareGroupHeartbeatRequestData.class,
                                ShareMembership::heartbeat)
                        .withErrors(ShareMembership::error)
                        .withNote("Racks are ignored."),
                ApiHandler.of(
                                ApiKeys.SHARE_GROUP_DESCRIBE,
                                1,
                                1,
                                ShareGroupDescribeRequestData.class,
                                ShareMembership::describe)
                        .withErrors(ShareMembership::error)
                        .withNote("Consumers that use gRPC or HTTP are not members."),
                ApiHandler.of(
                                ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
                                0,
                                1,
                                DescribeShareGroupOffsetsRequestData.class,
                                ShareOffsetDescriptions::describe)
                        .withErrors(ShareMembership::error)
                        .withNote("Includes every confirmed acknowledgement."),
                ApiHandler.of(
                                ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
                                0,
                                0,
                                AlterShareGroupOffsetsRequestData.class,
                                ShareOffsetChanges::alter)
                        .withErrors(ShareMembership::error)
                        .withNote(
                                "Offsets are clamped to the log. A partition with a locked record or an unwritten dead letter gets `NON_EMPTY_GROUP`."),
                ApiHandler.of(
                                ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
                                0,
                                0,
                                DeleteShareGroupOffsetsRequestData.class,
                                ShareOffsetChanges::delete)
                        .withErrors(ShareMembership::error)
                        .withNote("Deletes the group's queue on each topic."));
    }
}
