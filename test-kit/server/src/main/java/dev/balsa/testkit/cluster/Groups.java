package dev.balsa.testkit.cluster;

import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.fault.v1alpha1.ExpireMemberRequest;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.v1.AbortTransactionRequest;
import dev.balsa.proto.v1.AbortTransactionResponse;
import dev.balsa.proto.v1.AlterConfigsRequest;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.DeleteGroupRequest;
import dev.balsa.proto.v1.DescribeGroupRequest;
import dev.balsa.proto.v1.DescribeGroupResponse;
import dev.balsa.proto.v1.DescribeQueueRequest;
import dev.balsa.proto.v1.DescribeTransactionRequest;
import dev.balsa.proto.v1.DescribeTransactionResponse;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.GroupMember;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.GroupState;
import dev.balsa.proto.v1.ListConfigResourcesRequest;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.ListQueuesRequest;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueuePartition;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionDescription;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionState;
import dev.balsa.testkit.json.Arguments;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Inspects and removes the consumer groups and transactions of a test cluster. Blocking and thread-safe. */
public final class Groups {
    private final BrokerRpc rpc;
    private final Topology topology;
    private final Topics topics;

    public Groups(BrokerRpc rpc, Topology topology, Topics topics) {
        this.rpc = rpc;
        this.topology = topology;
        this.topics = topics;
    }

    public List<String> names() {
        List<String> names = new ArrayList<>();
        String token = "";
        do {
            var page = rpc.call(
                    GroupServiceGrpc.getListGroupsMethod(),
                    ListGroupsRequest.newBuilder().setPageToken(token).build(),
                    response -> PartitionError.newBuilder()
                            .setReason(
                                    response.getUnreachablePartitionsCount() == 0 ? "" : ErrorReason.NO_LEADER.name())
                            .setMessage("a coordinator is unreachable")
                            .build());
            page.getGroupsList().forEach(group -> names.add(group.getGroup()));
            token = page.getNextPageToken();
        } while (!token.isEmpty());
        return names;
    }

    /** The consumer groups and the share groups. */
    public List<String> allNames() {
        return Stream.concat(names().stream(), shareGroups().stream()).toList();
    }

    public List<String> shareGroups() {
        return rpc
                .call(QueueServiceGrpc.getListQueuesMethod(), ListQueuesRequest.getDefaultInstance())
                .getQueuesList()
                .stream()
                .map(Queue::getGroup)
                .distinct()
                .toList();
    }

    /** Describes the queues of a share group, once all their partitions respond. */
    public List<Queue> queues(String group) {
        return rpc.call(
                        QueueServiceGrpc.getDescribeQueueMethod(),
                        DescribeQueueRequest.newBuilder().setGroup(group).build(),
                        response -> response.getQueuesList().stream()
                                .flatMap(queue -> queue.getPartitionsList().stream())
                                .filter(QueuePartition::hasError)
                                .findFirst()
                                .orElse(QueuePartition.getDefaultInstance())
                                .getError())
                .getQueuesList();
    }

    public Optional<DescribeGroupResponse> find(String group) {
        return rpc.callUnless(
                ErrorReason.UNKNOWN_GROUP,
                GroupServiceGrpc.getDescribeGroupMethod(),
                DescribeGroupRequest.newBuilder()
                        .setGroup(group)
                        .setIncludeHistory(true)
                        .build());
    }

    /** Waits for a group to exist, since its application may still be starting. */
    public DescribeGroupResponse await(String group, Duration timeout) {
        return Polling.until(timeout, () -> find(group), () -> Topology.unknown("group", group, names()));
    }

    public Map<TopicPartition, Long> committed(String group) {
        Map<TopicPartition, Long> committed = new LinkedHashMap<>();
        rpc
                .call(
                        OffsetServiceGrpc.getFetchOffsetsMethod(),
                        FetchOffsetsRequest.newBuilder().setGroup(group).build())
                .getOffsetsList()
                .stream()
                .filter(FetchedOffset::hasOffset)
                .forEach(offset -> committed.put(offset.getTarget(), offset.getOffset()));
        return committed;
    }

    /**
     * Waits until the group has committed or finished every record of its topics, except those of aborted transactions.
     *
     * @param named the topics, or empty for those that the group subscribes to or has offsets for
     */
    public void drain(String group, List<String> named, Duration timeout) {
        named.forEach(topology::topic);
        AtomicReference<String> rest = new AtomicReference<>("");
        Polling.await(
                timeout,
                () -> {
                    rest.set(find(group)
                            .map(found -> backlog(found, named))
                            .or(() -> queueBacklog(group, named))
                            .orElseGet(() -> String.valueOf(
                                    Topology.unknown("group", group, names()).getMessage())));
                    return rest.get().isEmpty();
                },
                rest::get);
    }

    /** Describes the first queue with unfinished records, or has an empty string. Absent without a share group. */
    private Optional<String> queueBacklog(String group, List<String> named) {
        var request = DescribeQueueRequest.newBuilder().setGroup(group).build();
        return rpc.callUnless(ErrorReason.UNKNOWN_GROUP, QueueServiceGrpc.getDescribeQueueMethod(), request)
                .map(found -> {
                    String subject = "group " + Arguments.quoted(group);
                    Set<String> missing = new TreeSet<>(named);
                    for (Queue queue : found.getQueuesList()) {
                        boolean isAwaited = named.isEmpty() ? !queue.getRedrive() : missing.remove(queue.getTopic());
                        if (isAwaited && (queue.getCounts().getBacklog() > 0 || queue.getUnavailablePartitions() > 0)) {
                            return subject + " has " + queue.getCounts().getBacklog() + " unfinished records, "
                                    + queue.getCounts().getLocked() + " of them locked, and "
                                    + queue.getUnavailablePartitions() + " unavailable partitions in "
                                    + queue.getTopic();
                        }
                    }
                    return missing.isEmpty() ? "" : subject + " has no queue on " + missing + "; start its consumer";
                });
    }

    /** Removes the options of all groups, which exist apart from the groups. */
    public void clearOptions() {
        ConfigResourceType type = ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP;
        String token = "";
        do {
            var page = rpc.call(
                    ConfigServiceGrpc.getListConfigResourcesMethod(),
                    ListConfigResourcesRequest.newBuilder()
                            .setType(type)
                            .setPageToken(token)
                            .build());
            for (String group : page.getNamesList()) {
                rpc.call(
                        ConfigServiceGrpc.getAlterConfigsMethod(),
                        AlterConfigsRequest.newBuilder()
                                .setType(type)
                                .setName(group)
                                .setReplace(true)
                                .build());
            }
            token = page.getNextPageToken();
        } while (!token.isEmpty());
    }

    /** Describes the first partition with uncommitted records, or returns an empty string. */
    private String backlog(DescribeGroupResponse group, List<String> named) {
        Map<TopicPartition, Long> committed = committed(group.getGroup());
        Set<String> names = new TreeSet<>(named);
        if (named.isEmpty()) {
            committed.keySet().forEach(partition -> names.add(partition.getTopic()));
            names.addAll(subscriptions(group));
        }
        String subject = "group " + Arguments.quoted(group.getGroup());
        if (names.isEmpty()) {
            return subject + " has neither members nor offsets; start its consumer";
        }
        for (String topic : names) {
            int partitions = topics.partitions(topic);
            for (int partition = 0; partition < partitions; partition++) {
                long offset = committed.getOrDefault(Topics.target(topic, partition), -1L);
                if (topics.hasRecord(topic, partition, offset, topics.end(topic, partition, true))) {
                    return subject + " has committed " + (offset < 0 ? "no offset" : "offset " + offset) + " for "
                            + topic + "-" + partition + ", which ends at " + topics.end(topic, partition, false)
                            + "; its members are " + members(group)
                            + ". After a crash, expire_session spares the wait for the old member's session";
                }
            }
        }
        return "";
    }

    /** The topics that the members subscribe to or are assigned. */
    public static Set<String> subscriptions(DescribeGroupResponse group) {
        Set<String> names = new TreeSet<>();
        for (GroupMember member : group.getMembersList()) {
            names.addAll(member.getSubscription().getTopicsList());
            member.getAssignedList().forEach(assigned -> names.add(assigned.getTopic()));
        }
        return names;
    }

    /** The topics that a consumer group subscribes to or has offsets for, or on which a share group has queues. */
    public Set<String> topicsOf(String name) {
        Optional<DescribeGroupResponse> group = find(name);
        if (group.isEmpty()) {
            return queues(name).stream().map(Queue::getTopic).collect(Collectors.toSet());
        }
        Set<String> names = subscriptions(group.get());
        committed(name).keySet().forEach(partition -> names.add(partition.getTopic()));
        return names;
    }

    /** The consumer groups that have members. */
    public List<DescribeGroupResponse> withMembers() {
        return names().stream()
                .flatMap(name -> find(name).stream())
                .filter(group -> group.getMembersCount() > 0)
                .toList();
    }

    /** Whether no rebalance is in progress, and some member has partitions. */
    public static boolean isStable(DescribeGroupResponse group) {
        return group.getState() == GroupState.GROUP_STATE_STABLE
                && group.getMembersList().stream().anyMatch(member -> member.getAssignedCount() > 0);
    }

    public static List<String> members(DescribeGroupResponse group) {
        return group.getMembersList().stream()
                .map(member -> member.getClientId().isEmpty() ? member.getMemberId() : member.getClientId())
                .toList();
    }

    /** Calls a method that only the group's coordinator serves. */
    public <Q, R> void onCoordinator(String group, MethodDescriptor<Q, R> method, Q request) {
        Polling.await(
                BrokerRpc.TIMEOUT,
                () -> rpc.tryOn(topology.coordinator(group), method, request).isPresent(),
                () -> method.getBareMethodName() + " still fails for group " + Arguments.quoted(group));
    }

    /** Removes a member, unless it has left already. */
    public void expire(String group, String memberId) {
        try {
            onCoordinator(
                    group,
                    FaultServiceGrpc.getExpireMemberMethod(),
                    ExpireMemberRequest.newBuilder()
                            .setGroup(group)
                            .setMemberId(memberId)
                            .build());
        } catch (BrokerRpc.RpcException e) {
            if (!e.is(ErrorReason.UNKNOWN_MEMBER)) {
                throw e;
            }
        }
    }

    /** Deletes a group with its members. */
    public void delete(String group) {
        List<String> members = new ArrayList<>();
        Polling.await(
                BrokerRpc.TIMEOUT,
                () -> {
                    try {
                        var _ = rpc.callUnless(
                                ErrorReason.UNKNOWN_GROUP,
                                GroupServiceGrpc.getDeleteGroupMethod(),
                                DeleteGroupRequest.newBuilder().setGroup(group).build());
                        return true;
                    } catch (BrokerRpc.RpcException e) {
                        if (!e.is(ErrorReason.GROUP_NOT_EMPTY)) {
                            throw e;
                        }
                    }
                    find(group).ifPresent(found -> {
                        members.clear();
                        members.addAll(members(found));
                        found.getMembersList().forEach(member -> expire(group, member.getMemberId()));
                    });
                    return false;
                },
                () -> members + " keep joining group " + Arguments.quoted(group) + "; close them before the reset");
    }

    /** @param states empty for all */
    public List<String> transactionalIds(List<TransactionState> states) {
        List<String> ids = new ArrayList<>();
        String after = "";
        do {
            var page = rpc.call(
                    TransactionServiceGrpc.getListTransactionsMethod(),
                    ListTransactionsRequest.newBuilder()
                            .addAllStates(states)
                            .setStartAfter(after)
                            .build());
            page.getTransactionsList().forEach(found -> ids.add(found.getTransactionalId()));
            after = page.getNextStartAfter();
        } while (!after.isEmpty());
        return ids;
    }

    public List<TransactionDescription> openTransactions() {
        return transactionalIds(List.of(TransactionState.TRANSACTION_STATE_ONGOING)).stream()
                .flatMap(id -> rpc
                        .callUnless(
                                ErrorReason.UNKNOWN_TRANSACTIONAL_ID,
                                TransactionServiceGrpc.getDescribeTransactionMethod(),
                                DescribeTransactionRequest.newBuilder()
                                        .setTransactionalId(id)
                                        .build())
                        .stream())
                .map(DescribeTransactionResponse::getTransaction)
                .toList();
    }

    /** Returns whether the id had an open transaction. */
    public boolean abort(String transactionalId) {
        return rpc.callUnless(
                        ErrorReason.UNKNOWN_TRANSACTIONAL_ID,
                        TransactionServiceGrpc.getAbortTransactionMethod(),
                        AbortTransactionRequest.newBuilder()
                                .setTransactionalId(transactionalId)
                                .build())
                .map(AbortTransactionResponse::getAborted)
                .orElse(false);
    }
}
