package dev.balsa.chaos.workload;

import dev.balsa.broker.metadata.TopicName;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.mirror.CopyTransport;
import dev.balsa.mirror.Lookup;
import dev.balsa.mirror.MirrorException;
import dev.balsa.mirror.Source;
import dev.balsa.proto.v1.ClientQuotaEntry;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.ListAclsRequest;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListTopicsRequest;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Reads a simulated cluster over gRPC, in place of Kafka's client, which cannot run in the simulator.
 *
 * @param transport leads to that cluster
 * @param caller whose tasks wait for the responses
 */
record BalsaSource(CopyTransport transport, TaskProcess caller) implements Source {
    private static final long TIMEOUT_MS = 2_000;
    private static final int FETCH_WAIT_MS = 200;

    /** Sends a request once. */
    <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        CompletableFuture<Outcome<R>> call = transport.call("", method, request, TIMEOUT_MS);
        caller.scheduler().await(call, Long.MAX_VALUE);
        if (call.resultNow() instanceof Outcome.Success<R>(R response)) {
            return response;
        }
        throw unavailable(method.getBareMethodName() + " returned " + call.resultNow());
    }

    static MirrorException unavailable(Object cause) {
        return new MirrorException(
                MirrorException.Kind.UNAVAILABLE, cause.toString().replaceAll("\\s+", " "));
    }

    private static <K extends Comparable<K>, V> Lookup<K, V> each(Collection<K> keys, Function<K, V> read) {
        Lookup<K, V> found = new Lookup<>();
        for (K key : keys) {
            try {
                found.values().put(key, read.apply(key));
            } catch (MirrorException e) {
                found.errors().put(key, e);
            }
        }
        return found;
    }

    private static TopicPartition partition(dev.balsa.proto.v1.TopicPartition wire) {
        return new TopicPartition(wire.getTopic(), wire.getPartition());
    }

    @Override
    public String clusterId() {
        String id = call(MetadataServiceGrpc.getGetMetadataMethod(), GetMetadataRequest.getDefaultInstance())
                .getClusterId();
        if (id.isEmpty()) {
            throw unavailable("the broker has not joined its cluster");
        }
        return id;
    }

    NavigableMap<String, Topic> topics() {
        NavigableMap<String, Topic> topics = new TreeMap<>();
        call(TopicServiceGrpc.getListTopicsMethod(), ListTopicsRequest.getDefaultInstance())
                .getTopicsList()
                .forEach(topic -> topics.put(topic.getName(), new Topic(topic.getTopicId(), topic.getPartitions())));
        topics.keySet().removeIf(TopicName::isInternal);
        return topics;
    }

    @Override
    public Collection<String> topicNames() {
        return topics().keySet();
    }

    @Override
    public Lookup<String, Topic> topics(Collection<String> names) {
        NavigableMap<String, Topic> topics = topics();
        topics.keySet().removeIf(name -> !names.contains(name));
        return new Lookup<>(topics, new TreeMap<>());
    }

    @Override
    public Lookup<String, Map<String, Option>> topicOptions(Collection<String> names) {
        return each(names, _ -> ModelSource.DEFAULT_OPTIONS);
    }

    @Override
    public Lookup<TopicPartition, Bounds> bounds(Collection<TopicPartition> partitions) {
        if (partitions.isEmpty()) {
            return new Lookup<>();
        }
        var latest = ListOffsetsPartition.newBuilder().setLatest(true);
        var starts = offsets(partitions, ListOffsetsPartition.newBuilder().setEarliest(true), false);
        var stable = offsets(partitions, latest, true);
        var ends = offsets(partitions, latest, false);
        return each(partitions, one -> new Bounds(starts.apply(one), stable.apply(one), ends.apply(one), -1));
    }

    private Function<TopicPartition, Long> offsets(
            Collection<TopicPartition> partitions, ListOffsetsPartition.Builder query, boolean isStable) {
        var request = ListOffsetsRequest.newBuilder();
        if (isStable) {
            request.setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED);
        }
        partitions.forEach(partition -> request.addPartitions(query.setTarget(RawProduce.wire(partition))));
        Map<TopicPartition, ListedOffset> listed = new HashMap<>();
        call(FetchServiceGrpc.getListOffsetsMethod(), request.build())
                .getOffsetsList()
                .forEach(offset -> listed.put(partition(offset.getTarget()), offset));
        return partition -> {
            ListedOffset offset = Objects.requireNonNull(listed.get(partition));
            if (offset.hasError()) {
                throw unavailable(offset.getError());
            }
            return offset.getOffset();
        };
    }

    /** Returns the committed records from these offsets on. */
    Lookup<TopicPartition, FetchedData> fetch(Map<TopicPartition, Long> offsets) {
        var request = FetchRequest.newBuilder().setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED);
        offsets.forEach((partition, offset) -> request.addPartitionsBuilder()
                .setTarget(RawProduce.wire(partition))
                .setOffset(offset));
        Lookup<TopicPartition, FetchedData> fetched = new Lookup<>();
        if (!offsets.isEmpty()) {
            for (FetchedPartition one :
                    call(FetchServiceGrpc.getFetchMethod(), request.build()).getPartitionsList()) {
                if (one.hasData()) {
                    fetched.values().put(partition(one.getTarget()), one.getData());
                } else {
                    fetched.errors().put(partition(one.getTarget()), unavailable(one.getError()));
                }
            }
        }
        return fetched;
    }

    @Override
    public Map<TopicPartition, String> openTransactions(Collection<TopicPartition> partitions) {
        return Map.of();
    }

    @Override
    public List<Group> groups() {
        var listed = call(GroupServiceGrpc.getListGroupsMethod(), ListGroupsRequest.getDefaultInstance());
        if (listed.getUnreachablePartitionsCount() > 0) {
            throw unavailable("a coordinator is unavailable");
        }
        return listed.getGroupsList().stream()
                .map(group -> new Group(group.getGroup(), /* isShare= */ false, /* hasMembers= */ false))
                .toList();
    }

    Map<TopicPartition, Position> positions(String group) {
        Map<TopicPartition, Position> positions = new TreeMap<>();
        var request = FetchOffsetsRequest.newBuilder().setGroup(group).build();
        for (FetchedOffset offset :
                call(OffsetServiceGrpc.getFetchOffsetsMethod(), request).getOffsetsList()) {
            if (offset.hasError()) {
                throw unavailable(offset.getError());
            } else if (offset.hasOffset()) {
                positions.put(partition(offset.getTarget()), new Position(offset.getOffset(), offset.getMetadata()));
            }
        }
        return positions;
    }

    @Override
    public Lookup<String, Map<TopicPartition, Position>> positions(Collection<Group> groups) {
        return each(groups.stream().map(Group::name).toList(), this::positions);
    }

    @Override
    public Lookup<String, List<TopicPartition>> pendingOffsets(Map<String, List<TopicPartition>> partitions) {
        return each(partitions.keySet(), _ -> List.of());
    }

    @Override
    public Lookup<String, Set<String>> assignedTopics(Collection<Group> groups) {
        return each(groups.stream().map(Group::name).toList(), _ -> Set.of());
    }

    @Override
    public Lookup<String, Map<String, String>> groupOptions(Collection<String> groups) {
        return each(groups, _ -> Map.of());
    }

    @Override
    public Acls acls() {
        var listed = call(SecurityServiceGrpc.getListAclsMethod(), ListAclsRequest.getDefaultInstance());
        return new Acls(listed.getAclsList(), List.of());
    }

    @Override
    public List<ClientQuotaEntry> quotas() {
        return List.of();
    }

    @Override
    public List<String> omissions() {
        return List.of();
    }

    @Override
    public Reader newReader(String clusterId) {
        return new FetchingReader();
    }

    private final class FetchingReader implements Reader {
        private final NavigableMap<TopicPartition, Long> positions = new TreeMap<>();

        @Override
        public void seek(Map<TopicPartition, Long> offsets) {
            positions.putAll(offsets);
        }

        @Override
        public void remove(Collection<TopicPartition> partitions) {
            partitions.forEach(positions::remove);
        }

        @Override
        public Lookup<TopicPartition, Chunk> poll(long timeoutMs) {
            Lookup<TopicPartition, Chunk> polled = new Lookup<>();
            var fetched = fetch(positions);
            polled.errors().putAll(fetched.errors());
            fetched.values().forEach((partition, data) -> {
                if (data.getNextOffset() > Objects.requireNonNull(positions.get(partition))) {
                    var records = data.getRecords().getRecordsList().stream().map(ModelSource::convert);
                    polled.values().put(partition, new Chunk(records.toList(), data.getNextOffset(), -1));
                    positions.put(partition, data.getNextOffset());
                }
            });
            if (polled.values().isEmpty()) {
                caller.sleep(Math.clamp(timeoutMs, 1, FETCH_WAIT_MS));
            }
            return polled;
        }

        @Override
        public void close() {}
    }
}
