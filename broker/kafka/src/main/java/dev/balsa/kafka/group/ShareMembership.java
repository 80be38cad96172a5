package dev.balsa.kafka.group;

import dev.balsa.broker.api.group.GroupApi;
import dev.balsa.broker.api.group.ShareGroupApi;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.AuthorizedOperations;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareGroupHeartbeatRequest;

/** Serves ShareGroupHeartbeat and ShareGroupDescribe (KIP-932). */
final class ShareMembership {
    private ShareMembership() {}

    /** Translates the failure of a request about a share group. */
    static Errors error(Failure failure) {
        return failure.reason() == ErrorReason.INCONSISTENT_GROUP_PROTOCOL
                ? Errors.GROUP_ID_NOT_FOUND
                : KafkaErrors.coordinator(failure);
    }

    static String state(int members) {
        return (members == 0 ? GroupState.EMPTY : GroupState.STABLE).toString();
    }

    static CompletableFuture<ShareGroupHeartbeatResponseData> heartbeat(
            KafkaRequest request, ShareGroupHeartbeatRequestData body) {
        List<String> topics = body.subscribedTopicNames();
        ConsumerMembership.require(
                !body.groupId().isBlank() && !body.memberId().isBlank(), "set a group id and a member id");
        ConsumerMembership.require(!"".equals(body.rackId()), "send null for no rack");
        ConsumerMembership.require(
                body.memberEpoch() != 0 || (topics != null && !topics.isEmpty()), "join with topic names");
        return serve(request, body)
                .thenApply(response -> response.setMemberId(body.memberId()))
                .exceptionally(thrown -> {
                    Failure failure = Futures.failure(thrown);
                    return new ShareGroupHeartbeatResponseData()
                            .setErrorCode(error(failure).code())
                            .setErrorMessage(failure.message());
                });
    }

    private static CompletableFuture<ShareGroupHeartbeatResponseData> serve(
            KafkaRequest request, ShareGroupHeartbeatRequestData body) {
        ShareGroupApi api = request.api().shareGroups();
        if (body.memberEpoch() == ShareGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH) {
            return api.leave(request, body.groupId(), body.memberId())
                    .thenApply(_ -> new ShareGroupHeartbeatResponseData().setMemberEpoch(body.memberEpoch()));
        }
        List<String> topics = body.subscribedTopicNames();
        Subscription subscription = topics == null
                ? null
                : Subscription.ofTopics(topics.stream()
                        .filter(name -> name.length() <= TopicName.MAX_LENGTH)
                        .toList());
        int sizeBytes = Parts.BYTES * (topics == null ? 1 : 1 + topics.size());
        return api.heartbeat(request, body.groupId(), body.memberId(), body.memberEpoch(), subscription, sizeBytes)
                .thenApply(ShareMembership::response);
    }

    /** Always has the assignment, which can change within an epoch. Clients ignore a repetition. */
    private static ShareGroupHeartbeatResponseData response(ShareGroupApi.Assignment assigned) {
        var assignment = new ShareGroupHeartbeatResponseData.Assignment();
        TopicIds.byTopic(assigned.partitions())
                .forEach((id, partitions) -> assignment
                        .topicPartitions()
                        .add(new ShareGroupHeartbeatResponseData.TopicPartitions()
                                .setTopicId(TopicIds.toKafka(id))
                                .setPartitions(partitions)));
        return new ShareGroupHeartbeatResponseData()
                .setMemberEpoch(Math.toIntExact(assigned.memberEpoch()))
                .setHeartbeatIntervalMs(assigned.heartbeatIntervalMs())
                .setAssignment(assignment);
    }

    static CompletableFuture<ShareGroupDescribeResponseData> describe(
            KafkaRequest request, ShareGroupDescribeRequestData body) throws FailureException {
        AuthorizedOperations rights = AuthorizedOperations.of(request);
        return Parts.each(
                        body.groupIds(),
                        name -> request.api()
                                .shareGroups()
                                .describe(request, name)
                                .thenApply(group -> describe(request.api().groups(), group))
                                .thenApply(group -> body.includeAuthorizedOperations()
                                        ? group.setAuthorizedOperations(rights.onGroup(name))
                                        : group),
                        (name, failure) -> new DescribedGroup()
                                .setGroupId(name)
                                .setErrorCode(error(failure).code())
                                .setErrorMessage(failure.message()))
                .thenApply(new ShareGroupDescribeResponseData()::setGroups);
    }

    private static DescribedGroup describe(GroupApi api, Group group) {
        return new DescribedGroup()
                .setGroupId(group.name())
                .setGroupState(state(group.members().size()))
                .setGroupEpoch(Math.toIntExact(group.epoch()))
                .setAssignmentEpoch(Math.toIntExact(group.epoch()))
                .setAssignorName(MemberProfile.SHARE_ASSIGNOR)
                .setMembers(group.members().values().stream()
                        .map(member -> describe(api, member))
                        .toList());
    }

    private static ShareGroupDescribeResponseData.Member describe(GroupApi api, Member member) {
        var assignment = new ShareGroupDescribeResponseData.Assignment();
        TopicIds.byTopic(member.target())
                .forEach((id, partitions) -> assignment
                        .topicPartitions()
                        .add(new ShareGroupDescribeResponseData.TopicPartitions()
                                .setTopicId(TopicIds.toKafka(id))
                                .setTopicName(api.topicName(id))
                                .setPartitions(partitions)));
        return new ShareGroupDescribeResponseData.Member()
                .setMemberId(member.id())
                .setMemberEpoch(Math.toIntExact(member.epoch()))
                .setClientId(member.profile().clientId())
                .setClientHost(GroupDescriptions.host(member.profile()))
                .setSubscribedTopicNames(member.profile().subscription().topics())
                .setAssignment(assignment);
    }
}
