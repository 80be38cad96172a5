package dev.balsa.kafka.group;

import dev.balsa.broker.api.group.GroupApi;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.ConsumerEncoding;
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
import dev.balsa.proto.v1.GroupListing;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;

/** Serves DescribeGroups and ConsumerGroupDescribe. */
final class GroupDescriptions {
    private static final int NOT_FOUND_VERSION = 6;
    private static final byte CLASSIC_MEMBER_TYPE = 0;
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
                        groups.stream()
                                .filter(group -> group.errorCode() == Errors.NONE.code())
                                .forEach(group -> group.setAuthorizedOperations(rights.onGroup(group.groupId())));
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
        GroupListing listing = api.listing(group);
        boolean isStable = !group.members().isEmpty() && (classic == null || group.isReconciled());
        var described = new DescribeGroupsResponseData.DescribedGroup()
                .setGroupId(group.name())
                .setGroupState(GroupAdministration.state(listing, GroupType.CLASSIC))
                .setProtocolType(GroupAdministration.protocolType(listing))
                .setProtocolData(isStable ? assignor(group) : "");
        for (Member member : group.members().values()) {
            MemberProfile profile = member.profile();
            var entry = new DescribeGroupsResponseData.DescribedGroupMember()
                    .setMemberId(member.id())
                    .setGroupInstanceId(Parts.orNull(profile.instanceId()))
                    .setClientId(profile.clientId())
                    .setClientHost(host(profile));
            if (classic == null) {
                Map<String, List<Integer>> assigned = new TreeMap<>();
                TopicIds.byTopic(member.assigned().keySet())
                        .forEach((id, partitions) -> assigned.put(api.topicName(id), partitions));
                entry.setMemberMetadata(
                                ConsumerEncoding.metadata(profile.subscription().topics(), Map.of())
                                        .toArray())
                        .setMemberAssignment(
                                ConsumerEncoding.assignment(0, assigned).toArray());
            } else {
                entry.setMemberAssignment(member.requireClassic().assignment().toArray());
                if (isStable) {
                    entry.setMemberMetadata(
                            member.requireClassic().metadata(group.assignor()).toArray());
                }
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
                        groups.stream()
                                .filter(group -> group.errorCode() == Errors.NONE.code())
                                .forEach(group -> group.setAuthorizedOperations(rights.onGroup(group.groupId())));
                    }
                    return new ConsumerGroupDescribeResponseData().setGroups(groups);
                });
    }

    private static DescribedGroup failed(String name, Errors error, String message) {
        return new DescribedGroup().setGroupId(name).setErrorCode(error.code()).setErrorMessage(message);
    }

    private static DescribedGroup describe(GroupApi api, Group group) {
        GroupListing listing = api.listing(group);
        if (GroupAdministration.isClassic(listing)) {
            return failed(
                    group.name(), Errors.GROUP_ID_NOT_FOUND, "the group uses the classic protocol; use DescribeGroups");
        }
        DescribedGroup described = new DescribedGroup()
                .setGroupId(group.name())
                .setGroupState(GroupAdministration.state(listing, GroupType.CONSUMER))
                .setGroupEpoch(Math.toIntExact(group.epoch()))
                .setAssignmentEpoch(Math.toIntExact(group.epoch()))
                .setAssignorName(assignor(group));
        for (Member member : group.members().values()) {
            MemberProfile profile = member.profile();
            described
                    .members()
                    .add(new ConsumerGroupDescribeResponseData.Member()
                            .setMemberId(member.id())
                            .setMemberType(member.classic() != null ? CLASSIC_MEMBER_TYPE : CONSUMER_MEMBER_TYPE)
                            .setInstanceId(Parts.orNull(profile.instanceId()))
                            .setMemberEpoch(
                                    member.away()
                                            ? ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH
                                            : Math.toIntExact(member.epoch()))
                            .setClientId(profile.clientId())
                            .setClientHost(host(profile))
                            .setSubscribedTopicNames(profile.subscription().topics())
                            .setSubscribedTopicRegex(profile.subscription().pattern())
                            .setAssignment(assignment(api, member.assigned().keySet()))
                            .setTargetAssignment(assignment(api, member.target())));
        }
        return described;
    }

    /** Kafka calls the sticky assignor uniform, and reports that default for an empty group. */
    private static String assignor(Group group) {
        return group.classic() == null
                        && (group.members().isEmpty() || group.assignor().equals("sticky"))
                ? ConsumerMembership.DEFAULT_ASSIGNOR
                : group.assignor();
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
    static String host(MemberProfile profile) {
        return "/" + profile.clientHost();
    }
}
