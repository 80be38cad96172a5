package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.DescribeQueueRequest;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.GetPrincipalRequest;
import dev.balsa.proto.v1.GetPrincipalResponse;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.ListAclsRequest;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.ListMirrorsRequest;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListQueuesRequest;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueueCounts;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/** Blocking calls to the cluster that holds the copy. They throw {@link MirrorException}. */
final class CopyCluster {
    /** Keeps requests with the longest topic names below the brokers' limit of 1 MiB. */
    static final int MAX_REQUEST_PARTITIONS = 2_000;

    private final Tasks tasks;
    private final CopyTransport transport;
    private final long timeoutMs;
    private final Map<TopicPartition, String> leaders = new HashMap<>();

    CopyCluster(Tasks tasks, CopyTransport transport, MirrorSettings.Tuning tuning) {
        this.tasks = tasks;
        this.transport = transport;
        this.timeoutMs = tuning.stallMs() / 2;
    }

    /** Calls any broker, and retries transient errors for a while. */
    <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        return tasks.retry(() -> callOnce("", method, request));
    }

    /** @param leader empty for any broker */
    <Q, R> R callOnce(String leader, MethodDescriptor<Q, R> method, Q request) {
        tasks.checkRunning();
        return switch (tasks.await(transport.call(leader, method, request, timeoutMs))) {
            case UnaryCalls.Outcome.Success<R>(var response) -> response;
            case UnaryCalls.Outcome.Failed<R>(var failure) -> throw MirrorException.ofCopy(failure);
        };
    }

    /** Lists the mirror topics linearizably, including promoted ones. */
    SortedMap<String, MirrorTopic> mirrors() {
        return mirrors(ListMirrorsRequest.newBuilder());
    }

    SortedMap<String, MirrorTopic> mirrors(ListMirrorsRequest.Builder request) {
        return list(request).topics();
    }

    /** @param promotionsToken as of the first page, so it is no newer than any topic */
    record Mirrors(SortedMap<String, MirrorTopic> topics, String promotionsToken) {}

    Mirrors mirrorsWithToken() {
        return list(ListMirrorsRequest.newBuilder());
    }

    private Mirrors list(ListMirrorsRequest.Builder request) {
        SortedMap<String, MirrorTopic> mirrors = new TreeMap<>();
        String token = "";
        do {
            var page = call(MirrorServiceGrpc.getListMirrorsMethod(), request.build());
            page.getMirrorsList().forEach(mirror -> mirrors.put(mirror.getTopic(), mirror));
            token = token.isEmpty() ? page.getPromotionsToken() : token;
            request.setPageToken(page.getNextPageToken());
        } while (!request.getPageToken().isEmpty());
        return new Mirrors(mirrors, token);
    }

    /** Returns all offsets and placeholders of a consumer group. */
    List<FetchedOffset> offsets(String group) {
        var request = FetchOffsetsRequest.newBuilder().setGroup(group).build();
        return call(OffsetServiceGrpc.getFetchOffsetsMethod(), request).getOffsetsList();
    }

    /** Returns the queues of a share group, with all their partitions. */
    List<Queue> queues(String group) {
        var request = DescribeQueueRequest.newBuilder().setGroup(group).build();
        return tasks.retry(() -> {
            var queues = callOnce("", QueueServiceGrpc.getDescribeQueueMethod(), request)
                    .getQueuesList();
            if (queues.stream().anyMatch(queue -> queue.getUnavailablePartitions() > 0)) {
                throw MirrorException.unavailable("a queue of the copy is unavailable; see `balsa cluster health`");
            }
            return queues;
        });
    }

    /** Lists the queues of all share groups, without counts. */
    List<Queue> queues() {
        return call(QueueServiceGrpc.getListQueuesMethod(), ListQueuesRequest.getDefaultInstance())
                .getQueuesList();
    }

    /** Returns whether workers have received records from a described queue. */
    static boolean isUsed(Queue queue) {
        QueueCounts counts = queue.getCounts();
        long unfinished = counts.getLocked() + counts.getDelayed() + counts.getDeadLettering();
        return unfinished + counts.getAccepted() + counts.getDeadLettered() + counts.getDropped() > 0;
    }

    List<AclEntry> acls() {
        List<AclEntry> acls = new ArrayList<>();
        var request = ListAclsRequest.newBuilder();
        do {
            var page = call(SecurityServiceGrpc.getListAclsMethod(), request.build());
            acls.addAll(page.getAclsList());
            request.setPageToken(page.getNextPageToken());
        } while (!request.getPageToken().isEmpty());
        return acls;
    }

    GetPrincipalResponse principal() {
        return call(SecurityServiceGrpc.getGetPrincipalMethod(), GetPrincipalRequest.getDefaultInstance());
    }

    /** Returns whether ACLs deny a look at an arbitrary topic, so that listings may be incomplete. */
    boolean hidesTopics() {
        var request = ListOffsetsRequest.newBuilder();
        request.addPartitionsBuilder().setLatest(true).getTargetBuilder().setTopic(Selection.PROBED_NAME);
        return call(FetchServiceGrpc.getListOffsetsMethod(), request.build()).getOffsetsList().stream()
                .anyMatch(listed -> listed.hasError()
                        && MirrorException.ofCopy(listed.getError()).reason()
                                == Reason.REASON_TOPIC_AUTHORIZATION_FAILED);
    }

    /** Like {@link #hidesTopics}, for groups. */
    boolean hidesGroups() {
        try {
            offsets(Selection.PROBED_NAME);
            return false;
        } catch (MirrorException e) {
            if (e.reason() != Reason.REASON_GROUP_AUTHORIZATION_FAILED) {
                throw e;
            }
            return true;
        }
    }

    /** Lists the groups of all coordinators. */
    List<String> groups() {
        return groups(true);
    }

    /** Lists the groups of the coordinators that respond. */
    List<String> availableGroups() {
        return groups(false);
    }

    private List<String> groups(boolean needsAll) {
        return tasks.retry(() -> {
            List<String> groups = new ArrayList<>();
            var request = ListGroupsRequest.newBuilder();
            do {
                var page = callOnce("", GroupServiceGrpc.getListGroupsMethod(), request.build());
                if (needsAll && page.getUnreachablePartitionsCount() > 0) {
                    throw MirrorException.unavailable(
                            "a group coordinator of the copy is unavailable; see `balsa cluster health`");
                }
                page.getGroupsList().forEach(each -> groups.add(each.getGroup()));
                request.setPageToken(page.getNextPageToken());
            } while (!request.getPageToken().isEmpty());
            return groups;
        });
    }

    /** Also learns the leaders. */
    GetMetadataResponse refreshMetadata() {
        var metadata = call(MetadataServiceGrpc.getGetMetadataMethod(), GetMetadataRequest.getDefaultInstance());
        Map<Integer, String> endpoints = new TreeMap<>();
        metadata.getBrokersList().forEach(broker -> endpoints.put(broker.getId(), broker.getEndpoint()));
        transport.onDiscovered(List.copyOf(endpoints.values()));
        leaders.clear();
        for (var topic : metadata.getTopicsList()) {
            for (var partition : topic.getPartitionsList()) {
                leaders.put(
                        new TopicPartition(topic.getName(), partition.getPartition()),
                        endpoints.getOrDefault(partition.getLeader().getLeaderId(), ""));
            }
        }
        return metadata;
    }

    /** Returns the address of the last known leader, or an empty string. */
    String leader(PartitionState partition) {
        return leaders.getOrDefault(partition.name(), "");
    }

    /** Reads the high watermarks linearizably. */
    Lookup<PartitionState, Long> endOffsets(Collection<PartitionState> partitions) {
        return offsets(partitions, ListOffsetsPartition.newBuilder().setLatest(true));
    }

    Lookup<PartitionState, Long> startOffsets(Collection<PartitionState> partitions) {
        return offsets(partitions, ListOffsetsPartition.newBuilder().setEarliest(true));
    }

    private Lookup<PartitionState, Long> offsets(
            Collection<PartitionState> partitions, ListOffsetsPartition.Builder query) {
        return byLeader(
                partitions,
                (leader, led) -> {
                    var request = ListOffsetsRequest.newBuilder();
                    led.forEach(each -> request.addPartitions(query.setTarget(each.target())
                            .setTopicId(each.topic().copyId())));
                    return callOnce(leader, FetchServiceGrpc.getListOffsetsMethod(), request.build())
                            .getOffsetsList();
                },
                listed -> {
                    if (listed.hasError()) {
                        throw MirrorException.ofCopy(listed.getError());
                    }
                    return listed.getOffset();
                });
    }

    /** Reads some decoded records from these offsets. If there are many, some partitions get none. */
    Lookup<PartitionState, FetchedData> fetch(Map<PartitionState, Long> offsets) {
        return byLeader(
                offsets.keySet(),
                (leader, led) -> {
                    var request = FetchRequest.newBuilder();
                    for (PartitionState each : led) {
                        request.addPartitionsBuilder()
                                .setTarget(each.target())
                                .setTopicId(each.topic().copyId())
                                .setOffset(Objects.requireNonNull(offsets.get(each)));
                    }
                    return callOnce(leader, FetchServiceGrpc.getFetchMethod(), request.build())
                            .getPartitionsList();
                },
                fetched -> {
                    if (fetched.hasError()) {
                        throw MirrorException.ofCopy(fetched.getError());
                    }
                    return fetched.getData();
                });
    }

    /** @param request returns one result per partition, in order */
    private <R, V> Lookup<PartitionState, V> byLeader(
            Collection<PartitionState> partitions,
            BiFunction<String, List<PartitionState>, List<R>> request,
            Function<R, V> value) {
        Map<String, List<PartitionState>> led =
                partitions.stream().collect(Collectors.groupingBy(this::leader, TreeMap::new, Collectors.toList()));
        Lookup<String, List<R>> responses = tasks.forEach(
                led.keySet(),
                leader -> led.getOrDefault(leader, List.of()).stream()
                        .gather(Gatherers.windowFixed(MAX_REQUEST_PARTITIONS))
                        .flatMap(some -> request.apply(leader, some).stream())
                        .toList());
        Lookup<PartitionState, V> results = new Lookup<>();
        led.forEach((leader, requested) -> {
            for (int i = 0; i < requested.size(); i++) {
                try {
                    results.values()
                            .put(
                                    requested.get(i),
                                    value.apply(responses.get(leader).get(i)));
                } catch (MirrorException e) {
                    results.errors().put(requested.get(i), e);
                    leaders.remove(requested.get(i).name());
                }
            }
        });
        return results;
    }
}
