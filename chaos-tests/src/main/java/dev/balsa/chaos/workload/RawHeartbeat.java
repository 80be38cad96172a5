package dev.balsa.chaos.workload;

import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupHeartbeatResponse;
import dev.balsa.proto.v1.GroupPartitions;
import dev.balsa.proto.v1.GroupPartitionsList;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.GroupSubscription;
import dev.balsa.proto.v1.LeaveGroupRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A group member's heartbeat request.
 *
 * @param epoch the member epoch, or 0 to join
 * @param owned the partitions the member is reading, all of one topic
 */
record RawHeartbeat(
        String group, String memberId, long epoch, String topic, int sessionMs, Collection<TopicPartition> owned) {
    private static final int INTERVAL_MS = 1_000;
    private static final int REBALANCE_MS = 10_000;
    private static final long DEADLINE_MS = 2_000;

    /** @param assigned the member's full assignment */
    record Assignment(long epoch, List<TopicPartition> assigned) {}

    RawCalls.Outcome<Assignment> send(RawCalls calls) {
        GroupHeartbeatRequest.Builder request = GroupHeartbeatRequest.newBuilder()
                .setGroup(group)
                .setMemberId(memberId)
                .setMemberEpoch(epoch)
                .setSessionTimeoutMs(sessionMs)
                .setHeartbeatIntervalMs(INTERVAL_MS)
                .setRebalanceTimeoutMs(REBALANCE_MS);
        if (epoch == 0) {
            request.setSubscription(GroupSubscription.newBuilder().addTopics(topic));
        } else {
            GroupPartitionsList.Builder mine = GroupPartitionsList.newBuilder();
            if (!owned.isEmpty()) {
                mine.addTopics(GroupPartitions.newBuilder()
                        .setTopic(topic)
                        .addAllPartitions(owned.stream()
                                .map(TopicPartition::partition)
                                .sorted()
                                .toList()));
            }
            request.setOwned(mine);
        }
        RawCalls.Outcome<GroupHeartbeatResponse> outcome =
                calls.call(channel -> GroupServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(DEADLINE_MS, TimeUnit.MILLISECONDS)
                        .groupHeartbeat(request.build()));
        return switch (outcome) {
            case RawCalls.Outcome.Failed<GroupHeartbeatResponse>(FailedCall failure) ->
                new RawCalls.Outcome.Failed<>(failure);
            case RawCalls.Outcome.Done<GroupHeartbeatResponse>(GroupHeartbeatResponse response) ->
                new RawCalls.Outcome.Done<>(new Assignment(response.getMemberEpoch(), assigned(response)));
        };
    }

    private static List<TopicPartition> assigned(GroupHeartbeatResponse response) {
        List<TopicPartition> assigned = new ArrayList<>();
        for (GroupPartitions topic : response.getAssignment().getTopicsList()) {
            topic.getPartitionsList().forEach(number -> assigned.add(new TopicPartition(topic.getTopic(), number)));
        }
        return List.copyOf(assigned);
    }

    /** Leaves the group without retrying. If the request is lost, the session timeout removes the member. */
    static void leave(RawCalls calls, String group, String memberId, long epoch) {
        if (epoch > 0) {
            var _ = calls.call(channel -> GroupServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(DEADLINE_MS, TimeUnit.MILLISECONDS)
                    .leaveGroup(LeaveGroupRequest.newBuilder()
                            .setGroup(group)
                            .setMemberId(memberId)
                            .setMemberEpoch(epoch)
                            .setCause("the run is over")
                            .build()));
        }
    }
}
