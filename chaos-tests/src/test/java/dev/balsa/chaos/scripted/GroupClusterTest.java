package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.failureOf;
import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.CommitOffsetsResponse;
import dev.balsa.proto.v1.DeleteGroupRequest;
import dev.balsa.proto.v1.DeleteGroupResponse;
import dev.balsa.proto.v1.DescribeGroupRequest;
import dev.balsa.proto.v1.DescribeGroupResponse;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.GetGroupLagRequest;
import dev.balsa.proto.v1.GetGroupLagResponse;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupHeartbeatResponse;
import dev.balsa.proto.v1.GroupPartitions;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.GroupState;
import dev.balsa.proto.v1.GroupSubscription;
import dev.balsa.proto.v1.LeaveGroupRequest;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.ListTopicsRequest;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.RebalanceCause;
import dev.balsa.proto.v1.ResetOffsetsRequest;
import dev.balsa.proto.v1.ResetOffsetsResponse;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.Channel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Consumer groups over the public API of three brokers. */
class GroupClusterTest {
    private static final String GROUP = "readers";
    private static final String TOPIC = "letters";

    private final ScriptedCluster cluster = ScriptedCluster.started(3);

    @BeforeEach
    void createTopic() {
        cluster.via(1).createTopic(TOPIC, 4, 3);
    }

    @Test
    void groupSurvivesRebalanceAndCoordinatorFailure() {
        GroupHeartbeatResponse alone = join(1, "one");
        assertEquals(List.of(0, 1, 2, 3), partitions(alone));

        // A long-poll heartbeat, which completes when the second member joins.
        Future<GroupHeartbeatResponse> longPoll = GroupServiceGrpc.newFutureStub(
                        cluster.via(2).channel())
                .groupHeartbeat(heartbeatRequest("one", alone.getMemberEpoch())
                        .setMaxWaitMs(30_000)
                        .build());
        cluster.advance(Duration.ofSeconds(1));
        assertFalse(longPoll.isDone());
        GroupHeartbeatResponse second = join(3, "two");
        assertEquals(List.of(), partitions(second), "partitions are assigned only after revocation");
        cluster.advance(Duration.ofMillis(100));
        GroupHeartbeatResponse reduced = longPoll.resultNow();
        assertEquals(List.of(0, 1), partitions(reduced));

        commit("one", reduced.getMemberEpoch(), 2, 7);
        heartbeat(owning("one", reduced).build());
        GroupHeartbeatResponse assigned =
                heartbeat(heartbeatRequest("two", second.getMemberEpoch()).build());
        assertEquals(List.of(2, 3), partitions(assigned));
        assertEquals(
                "PARTITION_NOT_OWNED",
                commit("one", reduced.getMemberEpoch(), 2, 9)
                        .getOffsets(0)
                        .getError()
                        .getReason());
        assertEquals(7, offset(2));
        commit("two", assigned.getMemberEpoch(), 2, 11);

        int coordinator = coordinator();
        cluster.await(
                "the metadata log and the coordinators are quiescent",
                () -> cluster.running().stream()
                        .allMatch(id -> cluster.broker(id).awakeReplicas() == 0));
        cluster.kill(coordinator);
        cluster.await("another broker is the coordinator", () -> coordinator() != coordinator);
        assertEquals(
                reduced.getMemberEpoch(),
                heartbeat(owning("one", reduced).build()).getMemberEpoch());
        GroupHeartbeatResponse after = heartbeat(owning("two", assigned).build());
        assertEquals(assigned.getMemberEpoch(), after.getMemberEpoch(), "coordinator failover causes no rebalance");
        assertEquals(List.of(2, 3), partitions(after));
        assertEquals(11, offset(2));
        commit("two", assigned.getMemberEpoch(), 2, 12);
        assertEquals(12, offset(2));

        cluster.start(coordinator);
        cluster.awaitHealthy();
        leave("one");
        assertEquals(
                List.of(0, 1, 2, 3),
                partitions(heartbeat(
                        heartbeatRequest("two", assigned.getMemberEpoch()).build())));
        assertHistory(describe());
    }

    @Test
    void forcedRecoveryDoesNotRestoreAFormerOwner() {
        GroupHeartbeatResponse former = join(1, "one");
        commit("one", former.getMemberEpoch(), 0, 0);
        cluster.awaitHealthy();
        cluster.kill(3);
        leave("one");
        GroupHeartbeatResponse lost = join(1, "two");
        assertEquals(List.of(0, 1, 2, 3), partitions(lost));
        cluster.kill(1, 2);
        cluster.start(3);
        cluster.via(3).recover(1, 2);

        assertEquals("UNKNOWN_MEMBER", failureOf(() -> commit("one", former.getMemberEpoch(), 0, 0)));
        GroupHeartbeatResponse again = join(3, "two");
        assertEquals(List.of(0, 1, 2, 3), partitions(again));
        assertTrue(again.getMemberEpoch() > lost.getMemberEpoch() + 1_000, "no lost epoch is used again");
        assertEquals(0, offset(0));
    }

    @Test
    void lagResetsListingAndRemoval() {
        for (int i = 0; i < 5; i++) {
            cluster.via(1).produce(TOPIC, 0, "letter " + i);
        }
        commitWithoutMember(0, 2);
        cluster.advance(Duration.ofSeconds(2));
        GetGroupLagResponse lag = lag();
        assertEquals(3, lag.getLagRecords());
        assertEquals(5, lag.getPartitions(0).getHighWatermark());
        assertEquals(0, lag.getUncountedPartitions());
        assertTrue(
                lag.getLagMs() >= 2_000 && lag.getLagMs() <= cluster.elapsed().toMillis(),
                () -> "age " + lag.getLagMs());

        assertEquals(0, reset(true).getOffsets(0).getNewOffset());
        assertEquals(2, offset(0), "a dry run changes nothing");
        ResetOffsetsResponse done = reset(false);
        assertEquals(2, done.getOffsets(0).getOldOffset());
        assertEquals(0, offset(0));

        GroupHeartbeatResponse member = join(2, "one");
        assertEquals("GROUP_NOT_EMPTY", failureOf(() -> reset(false)));
        assertEquals("UNKNOWN_MEMBER", failureOf(() -> commitWithoutMember(0, 4)));
        assertEquals("GROUP_NOT_EMPTY", failureOf(() -> delete()));
        assertEquals(
                "FENCED_MEMBER_EPOCH",
                failureOf(() -> heartbeat(
                        heartbeatRequest("one", member.getMemberEpoch() + 1).build())));
        leave("one");
        assertEquals(
                "UNKNOWN_MEMBER",
                failureOf(() -> heartbeat(owning("one", member).build())));

        for (int via : cluster.running()) {
            var listed = GroupServiceGrpc.newBlockingStub(cluster.via(via).channel())
                    .listGroups(ListGroupsRequest.getDefaultInstance());
            assertEquals(GROUP, listed.getGroups(0).getGroup());
            assertEquals(GroupState.GROUP_STATE_EMPTY, listed.getGroups(0).getState());
        }
        delete();
        assertEquals("UNKNOWN_GROUP", failureOf(() -> describe()));
        assertFalse(fetched(0).hasOffset());
        assertFalse(
                TopicServiceGrpc.newBlockingStub(cluster.via(1).channel())
                        .listTopics(ListTopicsRequest.getDefaultInstance())
                        .getTopicsList()
                        .stream()
                        .anyMatch(topic -> topic.getName().startsWith("__")),
                "internal topics are not listed");
    }

    private static GroupHeartbeatRequest.Builder heartbeatRequest(String member, long epoch) {
        return GroupHeartbeatRequest.newBuilder()
                .setGroup(GROUP)
                .setMemberId(member)
                .setMemberEpoch(epoch);
    }

    private static GroupHeartbeatRequest.Builder owning(String member, GroupHeartbeatResponse response) {
        return heartbeatRequest(member, response.getMemberEpoch()).setOwned(response.getAssignment());
    }

    private GroupHeartbeatResponse join(int via, String member) {
        GroupHeartbeatRequest request = heartbeatRequest(member, 0)
                .setSubscription(GroupSubscription.newBuilder().addTopics(TOPIC))
                .build();
        return retried(() ->
                GroupServiceGrpc.newBlockingStub(cluster.via(via).channel()).groupHeartbeat(request));
    }

    private GroupHeartbeatResponse heartbeat(GroupHeartbeatRequest request) {
        return retried(() -> GroupServiceGrpc.newBlockingStub(any()).groupHeartbeat(request));
    }

    private Channel any() {
        return cluster.via(cluster.running().getFirst()).channel();
    }

    private <T> T retried(Supplier<T> request) {
        return Retries.whileRetriable(cluster, request);
    }

    private static List<Integer> partitions(GroupHeartbeatResponse response) {
        List<Integer> partitions = new ArrayList<>();
        for (GroupPartitions topic : response.getAssignment().getTopicsList()) {
            assertEquals(TOPIC, topic.getTopic());
            partitions.addAll(topic.getPartitionsList());
        }
        return partitions;
    }

    private static OffsetCommit.Builder committed(int partition, long offset) {
        return OffsetCommit.newBuilder().setTarget(partition(TOPIC, partition)).setOffset(offset);
    }

    private CommitOffsetsResponse commit(String member, long epoch, int partition, long offset) {
        return retried(() -> OffsetServiceGrpc.newBlockingStub(any())
                .commitOffsets(CommitOffsetsRequest.newBuilder()
                        .setGroup(GROUP)
                        .setMemberId(member)
                        .setMemberEpoch(epoch)
                        .addOffsets(committed(partition, offset))
                        .build()));
    }

    private CommitOffsetsResponse commitWithoutMember(int partition, long offset) {
        return retried(() -> OffsetServiceGrpc.newBlockingStub(cluster.via(2).channel())
                .commitOffsets(CommitOffsetsRequest.newBuilder()
                        .setGroup(GROUP)
                        .addOffsets(committed(partition, offset))
                        .build()));
    }

    private FetchedOffset fetched(int partition) {
        return retried(() -> OffsetServiceGrpc.newBlockingStub(any())
                .fetchOffsets(FetchOffsetsRequest.newBuilder()
                        .setGroup(GROUP)
                        .addPartitions(partition(TOPIC, partition))
                        .build())
                .getOffsets(0));
    }

    private long offset(int partition) {
        return fetched(partition).getOffset();
    }

    private int coordinator() {
        return retried(() -> GroupServiceGrpc.newBlockingStub(any())
                .findCoordinator(
                        FindCoordinatorRequest.newBuilder().setGroup(GROUP).build())
                .getCoordinator()
                .getLeaderId());
    }

    private void leave(String member) {
        retried(() -> GroupServiceGrpc.newBlockingStub(any())
                .leaveGroup(LeaveGroupRequest.newBuilder()
                        .setGroup(GROUP)
                        .setMemberId(member)
                        .setCause("closed")
                        .build()));
    }

    private DescribeGroupResponse describe() {
        return retried(() -> GroupServiceGrpc.newBlockingStub(any())
                .describeGroup(DescribeGroupRequest.newBuilder()
                        .setGroup(GROUP)
                        .setIncludeHistory(true)
                        .build()));
    }

    private static void assertHistory(DescribeGroupResponse described) {
        assertEquals(GroupState.GROUP_STATE_STABLE, described.getState());
        assertEquals(1, described.getMembersCount());
        assertEquals(3, described.getHistoryCount());
        assertEquals(
                RebalanceCause.REBALANCE_CAUSE_MEMBER_LEFT,
                described.getHistory(0).getEvents(0).getCause());
        assertEquals("closed", described.getHistory(0).getEvents(0).getDetail());
        assertEquals(2, described.getHistory(0).getMovedPartitions());
        assertTrue(described.getHistoryList().stream().allMatch(one -> one.hasCompletedAtMs()));
    }

    private GetGroupLagResponse lag() {
        return retried(() -> GroupServiceGrpc.newBlockingStub(cluster.via(3).channel())
                .getGroupLag(GetGroupLagRequest.newBuilder().setGroup(GROUP).build()));
    }

    private ResetOffsetsResponse reset(boolean validateOnly) {
        return retried(() -> OffsetServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .resetOffsets(ResetOffsetsRequest.newBuilder()
                        .setGroup(GROUP)
                        .setEarliest(true)
                        .setValidateOnly(validateOnly)
                        .build()));
    }

    private DeleteGroupResponse delete() {
        return retried(() -> GroupServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .deleteGroup(DeleteGroupRequest.newBuilder().setGroup(GROUP).build()));
    }
}
