package dev.balsa.kafka.group;

import dev.balsa.broker.api.group.GroupApi;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.AuthorizedOperations;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves DescribeGroups and ConsumerGroupDescribe. */
final class GroupDescriptions {
    private static final int NOT_FOUND_VERSION = 6;
    private static final byte CONSUMER_MEMBER_TYPE = 1;

    private GroupDescriptions() {}

    static CompletableFuture<DescribeGroupsResponseData> describeAsClassic(
            KafkaRequest request, DescribeGroupsRequestData body) throws FailureException {
        AuthorizedOperations rights = AuthorizedOperations.of(request);
        return Parts.each(
                        body.groups(),
                        name -> request.api()
                                .groups()
                                .describe(request, name)
                                .thenApply(found -> asClassic(request.api().groups(), found.group())),
                        (name, failure) -> failedAsClassic(request, name, failure))
                .thenApply(groups -> {
                    if (body.includeAuthorizedOperations()) {
                        groups.forEach(group -> group.setAuthorizedOperations(rights.onGroup(group.groupId())));
                    }
                    return new DescribeGroupsResponseData().setGroups(groups);
                });
    }

    private static DescribeGroupsResponseData.DescribedGroup failedAsClassic(
            KafkaRequest request, String name, Failure failure) {
        var described = new DescribeGroupsResponseData.DescribedGroup()
                .setGroupId(name)
                .setGroupState(GroupState.DEAD.toString());
        if (request.version() >= NOT_FOUND_VERSION) {
            return described
                    .setErrorCode(KafkaErrors.coordinator(failure).code())
                    .setErrorMessage(failure.message());
        }
        return failure.reason() == ErrorReason.UNKNOWN_GROUP
                ? described
                : described.setErrorCode(KafkaErrors.coordinator(failure).code());
    }

    private static DescribeGroupsResponseData.DescribedGroup asClassic(GroupApi api, Group group) {
        ClassicGroup classic = group.classic();
        boolean isPreparing = classic != null && classic.phase() == ClassicGroup.Phase.PREPARING;
        var described = new DescribeGroupsResponseData.DescribedGroup()
                .setGroupId(group.name())
                .setGroupState(GroupAdministration.state(
                        GroupApi.state(group),
                        isPreparing ? GroupState.PREPARING_REBALANCE : GroupState.COMPLETING_REBALANCE))
                .setProtocolType(classic == null ? ClassicGroup.CONSUMER : classic.protocolType())
                .setProtocolData(group.members().isEmpty() ? "" : group.assignor());
        for (Member member : group.members().values()) {
            MemberProfile profile = member.profile();
            var entry = new DescribeGroupsResponseData.DescribedGroupMember()
                    .setMemberId(member.id())
                    .setGroupInstanceId(Parts.orNull(profile.instanceId()))
                    .setClientId(profile.clientId())
                    .setClientHost(host(profile));
            if (classic == null) {
                entry.setMemberMetadata(ConsumerEncoding.subscription(
                                profile.subscription().topics()))
                        .setMemberAssignment(ConsumerEncoding.assignment(member.assigned().keySet().stream()
                                .map(key -> new TopicPartition(api.topicName(key.topicId()), key.partition()))
                                .toList()));
            } else if (classic.phase() == ClassicGroup.Phase.STABLE) {
                entry.setMemberMetadata(member.requireClassic()
                                .metadata(group.assignor())
                                .toArray())
                        .setMemberAssignment(
                                member.requireClassic().assignment().toArray());
            }
            described.members().add(entry);
        }
        return described;
    }

    static CompletableFuture<ConsumerGroupDescribeResponseData> describe(
            KafkaRequest request, ConsumerGroupDescribeRequestData body) throws FailureException {
        AuthorizedOperations rights = AuthorizedOperations.of(request);
        return Parts.each(
                        body.groupIds(),
                        name -> request.api()
                                .groups()
                                .describe(request, name)
                                .thenApply(found -> describe(request.api().groups(), found.group())),
                        (name, failure) -> failed(name, KafkaErrors.coordinator(failure), failure.message()))
                .thenApply(groups -> {
                    if (body.includeAuthorizedOperations()) {
                        groups.forEach(group -> group.setAuthorizedOperations(rights.onGroup(group.groupId())));
                    }
                    return new ConsumerGroupDescribeResponseData().setGroups(groups);
                });
    }

    private static DescribedGroup failed(String name, Errors error, String message) {
        return new DescribedGroup().setGroupId(name).setErrorCode(error.code()).setErrorMessage(message);
    }

    private static DescribedGroup describe(GroupApi api, Group group) {
        if (group.classic() != null) {
            return failed(
                    group.name(), Errors.GROUP_ID_NOT_FOUND, "the group uses the classic protocol; use DescribeGroups");
        }
        DescribedGroup described = new DescribedGroup()
                .setGroupId(group.name())
                .setGroupState(GroupAdministration.state(GroupApi.state(group), GroupState.RECONCILING))
                .setGroupEpoch(Math.toIntExact(group.epoch()))
                .setAssignmentEpoch(Math.toIntExact(group.epoch()))
                .setAssignorName(group.assignor());
        for (Member member : group.members().values()) {
            MemberProfile profile = member.profile();
            described
                    .members()
                    .add(new ConsumerGroupDescribeResponseData.Member()
                            .setMemberId(member.id())
                            .setMemberType(CONSUMER_MEMBER_TYPE)
                            .setInstanceId(Parts.orNull(profile.instanceId()))
                            .setMemberEpoch(Math.toIntExact(member.epoch()))
                            .setClientId(profile.clientId())
                            .setClientHost(host(profile))
                            .setSubscribedTopicNames(profile.subscription().topics())
                            .setSubscribedTopicRegex(
                                    Parts.orNull(profile.subscription().pattern()))
                            .setAssignment(assignment(api, member.assigned().keySet()))
                            .setTargetAssignment(assignment(api, member.target())));
        }
        return described;
    }

    private static Assignment assignment(GroupApi api, Set<PartitionKey> keys) {
        Assignment assignment = new Assignment();
        TopicIds.byTopic(keys)
                .forEach((id, partitions) -> assignment
                        .topicPartitions()
                        .add(new TopicPartitions()
                                .setTopicId(TopicIds.toKafka(id))
                                .setTopicName(api.topicName(id))
                                .setPartitions(partitions)));
        return assignment;
    }

    /** Kafka reports hosts as {@code InetAddress.toString} formats them. */
    private static String host(MemberProfile profile) {
        return "/" + profile.clientHost();
    }
}
