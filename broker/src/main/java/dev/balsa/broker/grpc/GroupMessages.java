package dev.balsa.broker.grpc;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.group.GroupApi;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupEvent;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Rebalance;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.DescribeGroupResponse;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupHeartbeatResponse;
import dev.balsa.proto.v1.GroupMember;
import dev.balsa.proto.v1.GroupPartitions;
import dev.balsa.proto.v1.GroupPartitionsList;
import dev.balsa.proto.v1.GroupRebalance;
import dev.balsa.proto.v1.GroupSubscription;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.RebalanceCause;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Maps consumer group requests and results to and from protobuf. */
final class GroupMessages {
    private static final Pattern UUID_TEXT = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    private GroupMessages() {}

    static GroupRequest.Heartbeat heartbeat(
            GroupHeartbeatRequest request, String host, Function<UUID, String> topicNames) throws FailureException {
        Subscription subscription = request.hasSubscription()
                ? new Subscription(
                        request.getSubscription().getTopicsList(),
                        request.getSubscription().getTopicPattern())
                : null;
        return new GroupRequest.Heartbeat(
                request.getGroup(),
                request.getMemberId(),
                request.getMemberEpoch(),
                request.getInstanceId(),
                subscription,
                request.hasOwned() ? owned(request.getOwned().getTopicsList(), topicNames) : null,
                request.getLastEpoch(),
                request.getSessionTimeoutMs(),
                request.getHeartbeatIntervalMs(),
                request.getRebalanceTimeoutMs(),
                request.getAssignor(),
                request.getClientId(),
                host,
                false);
    }

    private static GroupRequest.Owned owned(List<GroupPartitions> named, Function<UUID, String> topicNames)
            throws FailureException {
        SortedSet<PartitionKey> keys = new TreeSet<>();
        SortedMap<String, SortedSet<Integer>> byName = new TreeMap<>();
        for (GroupPartitions topic : named) {
            UUID id = topicId(topic.getTopicId());
            if (id != null) {
                GroupApi.checkSameTopic(topic.getTopic(), topicNames.apply(id), id);
            }
            for (int partition : topic.getPartitionsList()) {
                if (id == null) {
                    byName.computeIfAbsent(topic.getTopic(), ignored -> new TreeSet<>())
                            .add(partition);
                } else {
                    keys.add(new PartitionKey(id, partition));
                }
            }
        }
        return new GroupRequest.Owned(keys, byName);
    }

    static GroupRequest.Commit commit(CommitOffsetsRequest request) throws FailureException {
        List<GroupRequest.Commit.Offset> offsets = new ArrayList<>(request.getOffsetsCount());
        for (OffsetCommit offset : request.getOffsetsList()) {
            offsets.add(new GroupRequest.Commit.Offset(
                    offset.getTarget().getTopic(),
                    topicId(offset.getTopicId()),
                    offset.getTarget().getPartition(),
                    offset.getOffset(),
                    offset.hasLeaderEpoch() ? offset.getLeaderEpoch() : CommittedOffset.NO_EPOCH,
                    offset.getMetadata(),
                    CommonMessages.optional(offset.hasExpectedOffset(), offset.getExpectedOffset())));
        }
        return new GroupRequest.Commit(
                request.getGroup(),
                request.getMemberId(),
                request.getInstanceId(),
                request.getMemberEpoch(),
                request.getCommitterId(),
                request.getCommitSequence(),
                offsets);
    }

    static @Nullable UUID topicId(String text) throws FailureException {
        if (text.isEmpty()) {
            return null;
        }
        // UUID.fromString also accepts short groups and signs.
        if (!UUID_TEXT.matcher(text).matches()) {
            throw FailureException.invalid(
                    TopicName.quoted(text) + " is not a topic id; use the id from the metadata, or omit it");
        }
        return UUID.fromString(text);
    }

    static GroupHeartbeatResponse heartbeat(Member member, Function<UUID, String> topicNames) {
        return GroupHeartbeatResponse.newBuilder()
                .setMemberEpoch(member.epoch())
                .setAssignment(GroupPartitionsList.newBuilder()
                        .addAllTopics(partitions(member.assigned().keySet(), topicNames)))
                .setSessionTimeoutMs(member.profile().sessionTimeoutMs())
                .setHeartbeatIntervalMs(member.profile().heartbeatIntervalMs())
                .setAwaitedPartitions(member.awaited().size())
                .build();
    }

    /** Groups partitions by topic. A deleted topic has only its id. */
    static List<GroupPartitions> partitions(Collection<PartitionKey> keys, Function<UUID, String> topicNames) {
        SortedMap<UUID, GroupPartitions.Builder> byTopic = new TreeMap<>();
        for (PartitionKey key : new TreeSet<>(keys)) {
            byTopic.computeIfAbsent(
                            key.topicId(),
                            id -> GroupPartitions.newBuilder()
                                    .setTopic(topicNames.apply(id))
                                    .setTopicId(id.toString()))
                    .addPartitions(key.partition());
        }
        return byTopic.values().stream().map(GroupPartitions.Builder::build).toList();
    }

    static DescribeGroupResponse description(
            GroupApi.Description description, boolean includeHistory, Function<UUID, String> topicNames) {
        Group group = description.group();
        DescribeGroupResponse.Builder response = DescribeGroupResponse.newBuilder()
                .setGroup(group.name())
                .setState(GroupApi.state(group))
                .setGroupEpoch(group.epoch())
                .setAssignor(group.assignor())
                .setProtocolType(group.protocolType())
                .setCoordinator(CommonMessages.toHint(description.coordinator()));
        for (Member member : description.members()) {
            response.addMembers(
                    member(member, description.sinceHeartbeatMs().getOrDefault(member.id(), 0L), topicNames));
        }
        if (includeHistory) {
            group.history().forEach(rebalance -> response.addHistory(rebalance(rebalance)));
        }
        return response.build();
    }

    private static GroupMember member(Member member, long sinceHeartbeatMs, Function<UUID, String> topicNames) {
        MemberProfile profile = member.profile();
        return GroupMember.newBuilder()
                .setMemberId(member.id())
                .setInstanceId(profile.instanceId())
                .setClientId(profile.clientId())
                .setClientHost(profile.clientHost())
                .setMemberEpoch(member.epoch())
                .setSubscription(GroupSubscription.newBuilder()
                        .addAllTopics(profile.subscription().topics())
                        .setTopicPattern(profile.subscription().pattern()))
                .addAllAssigned(partitions(member.assigned().keySet(), topicNames))
                .addAllRevoking(partitions(member.revoking().keySet(), topicNames))
                .addAllAwaited(partitions(member.awaited(), topicNames))
                .setSessionTimeoutMs(profile.sessionTimeoutMs())
                .setRebalanceTimeoutMs(profile.rebalanceTimeoutMs())
                .setAway(member.away())
                .setLastHeartbeatMs(sinceHeartbeatMs)
                .setAssignor(profile.assignor())
                .build();
    }

    static GroupRebalance rebalance(Rebalance rebalance) {
        GroupRebalance.Builder message = GroupRebalance.newBuilder()
                .setGroupEpoch(rebalance.epoch())
                .setStartedAtMs(rebalance.startedAtMs())
                .setMoreEvents(rebalance.moreEvents())
                .setMembers(rebalance.members())
                .setPartitions(rebalance.partitions())
                .setMovedPartitions(rebalance.moved());
        if (rebalance.completedAtMs() != Rebalance.OPEN) {
            message.setCompletedAtMs(rebalance.completedAtMs());
        }
        for (GroupEvent event : rebalance.events()) {
            message.addEvents(dev.balsa.proto.v1.GroupEvent.newBuilder()
                    .setCause(cause(event.cause()))
                    .setMemberId(event.memberId())
                    .setInstanceId(event.instanceId())
                    .setClientId(event.clientId())
                    .setClientHost(event.clientHost())
                    .setDetail(event.detail()));
        }
        return message.build();
    }

    private static RebalanceCause cause(GroupEvent.Cause cause) {
        return switch (cause) {
            case MEMBER_JOINED -> RebalanceCause.REBALANCE_CAUSE_MEMBER_JOINED;
            case MEMBER_LEFT -> RebalanceCause.REBALANCE_CAUSE_MEMBER_LEFT;
            case SESSION_EXPIRED -> RebalanceCause.REBALANCE_CAUSE_SESSION_EXPIRED;
            case REBALANCE_TIMEOUT -> RebalanceCause.REBALANCE_CAUSE_REBALANCE_TIMEOUT;
            case SUBSCRIPTION_CHANGED -> RebalanceCause.REBALANCE_CAUSE_SUBSCRIPTION_CHANGED;
            case TOPICS_CHANGED -> RebalanceCause.REBALANCE_CAUSE_TOPICS_CHANGED;
            case ASSIGNOR_CHANGED -> RebalanceCause.REBALANCE_CAUSE_ASSIGNOR_CHANGED;
            case STATIC_MEMBER_RETURNED -> RebalanceCause.REBALANCE_CAUSE_STATIC_MEMBER_RETURNED;
        };
    }
}
