package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.workload.FailedCall;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.CommitOffsetsResponse;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.GetTopicRequest;
import dev.balsa.proto.v1.GetTopicResponse;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListReplicasRequest;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.MaintenanceServiceGrpc;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ReassignPartitionRequest;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.RecoverClusterRequest;
import dev.balsa.proto.v1.RecoverClusterResponse;
import dev.balsa.proto.v1.ReplicaAssignment;
import dev.balsa.proto.v1.ReplicaStatus;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import dev.balsa.simulation.engine.InvariantViolation;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Sends requests to one broker of a {@link ScriptedCluster}, which forwards them where necessary. A method sends one
 * request unless it says that it retries, and throws {@link StatusRuntimeException} if the whole request fails. For
 * other requests, create a generated stub on {@link #channel}.
 */
public final class BlockingClient {
    private final ScriptedCluster cluster;
    private final Channel channel;

    BlockingClient(ScriptedCluster cluster, Channel channel) {
        this.cluster = cluster;
        this.channel = channel;
    }

    /** Returns a channel for generated stubs. It ignores their deadlines; a unary call times out after 30 s. */
    public Channel channel() {
        return channel;
    }

    /** Returns a client whose calls have this user's principal, without a login. */
    public BlockingClient as(String user) {
        Metadata headers = new Metadata();
        headers.put(SimulatedServerCall.USER, user);
        return new BlockingClient(
                cluster, ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)));
    }

    /** Creates a call with a timeout in simulated time. */
    public <Q, S> ClientCall<Q, S> newCall(MethodDescriptor<Q, S> method, long timeoutMs) {
        return channel.newCall(method, CallOptions.DEFAULT.withOption(SimulatedChannel.TIMEOUT_MS, timeoutMs));
    }

    public static TopicPartition partition(String topic, int partition) {
        return TopicPartition.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .build();
    }

    /** Asserts that the request fails, and returns the reason, such as {@code NOT_LEADER}. */
    public static String failureOf(Runnable request) {
        return FailedCall.of(assertThrows(StatusRuntimeException.class, request::run))
                .reason();
    }

    // ---- the cluster ----

    public GetClusterResponse health() {
        return ClusterServiceGrpc.newBlockingStub(channel).getCluster(GetClusterRequest.getDefaultInstance());
    }

    public GetMetadataResponse metadata() {
        return MetadataServiceGrpc.newBlockingStub(channel).getMetadata(GetMetadataRequest.getDefaultInstance());
    }

    /** Returns what this broker knows of a partition. */
    public PartitionMetadata metadata(String topic, int partition) {
        return metadata().getTopicsList().stream()
                .filter(known -> known.getName().equals(topic))
                .findFirst()
                .orElseThrow(() -> new AssertionError("The broker does not know the topic " + topic))
                .getPartitions(partition);
    }

    /** Retries until this broker names a running broker as the leader. */
    public int leader(String topic, int partition) {
        return cluster.retry(() -> {
            int leader = metadata(topic, partition).getLeader().getLeaderId();
            assertTrue(cluster.running().contains(leader), "No leader of " + topic + "-" + partition);
            return leader;
        });
    }

    /** Returns this broker's own replicas of a topic. */
    public List<ReplicaStatus> replicas(String topic) {
        return ClusterServiceGrpc.newBlockingStub(channel)
                .listReplicas(ListReplicasRequest.newBuilder().setTopic(topic).build())
                .getReplicasList();
    }

    /** Retries until the broker leads the partition. */
    public void transferLeadership(String topic, int partition, int toBroker) {
        cluster.eventually(() -> {
            var _ = PartitionServiceGrpc.newBlockingStub(channel)
                    .transferLeadership(TransferLeadershipRequest.newBuilder()
                            .setTarget(partition(topic, partition))
                            .setToBroker(toBroker)
                            .build());
            assertEquals(toBroker, leader(topic, partition));
        });
    }

    public void startReassignment(String topic, int partition, List<Integer> replicas) {
        var _ = PartitionServiceGrpc.newBlockingStub(channel)
                .reassignPartition(ReassignPartitionRequest.newBuilder()
                        .setTarget(partition(topic, partition))
                        .addAllReplicas(replicas)
                        .build());
    }

    /** Starts a reassignment, and waits until this broker knows that it is complete. */
    public void reassign(String topic, int partition, List<Integer> replicas) {
        startReassignment(topic, partition, replicas);
        cluster.eventually(() -> {
            PartitionMetadata known = metadata(topic, partition);
            assertEquals(replicas, known.getReplicasList());
            assertEquals(List.of(), known.getTargetReplicasList());
        });
    }

    /** Runs a forced recovery, and retries until it is complete. */
    public void recover(Integer... lostBrokers) {
        cluster.eventually(() -> {
            RecoverClusterResponse response = MaintenanceServiceGrpc.newBlockingStub(channel)
                    .recoverCluster(RecoverClusterRequest.newBuilder()
                            .setExecute(true)
                            .addAllLostBrokers(List.of(lostBrokers))
                            .build());
            assertTrue(response.getComplete(), response::toString);
        });
    }

    // ---- topics ----

    public void createTopic(String name, int partitions, int replicationFactor) {
        createTopic(name, partitions, replicationFactor, Map.of());
    }

    /** Retries until there is a controller. */
    public void createTopic(String name, int partitions, int replicationFactor, Map<String, String> options) {
        cluster.eventually(() -> TopicServiceGrpc.newBlockingStub(channel)
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName(name)
                        .setPartitions(partitions)
                        .setReplicationFactor(replicationFactor)
                        .putAllConfigs(options)
                        .build()));
    }

    /** Creates a topic with one partition on these brokers. Retries until there is a controller. */
    public void createTopicOn(String name, List<Integer> brokers, Map<String, String> options) {
        cluster.eventually(() -> TopicServiceGrpc.newBlockingStub(channel)
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName(name)
                        .addAssignments(ReplicaAssignment.newBuilder().addAllReplicas(brokers))
                        .putAllConfigs(options)
                        .build()));
    }

    /** Retries until there is a controller. */
    public void alterTopic(String name, String option, String value) {
        cluster.eventually(() -> TopicServiceGrpc.newBlockingStub(channel)
                .alterTopic(AlterTopicRequest.newBuilder()
                        .setName(name)
                        .putSetConfigs(option, value)
                        .build()));
    }

    public GetTopicResponse topic(String name) {
        return TopicServiceGrpc.newBlockingStub(channel)
                .getTopic(GetTopicRequest.newBuilder().setName(name).build());
    }

    // ---- records ----

    /** Writes one record with {@code acks=all}. */
    public PartitionWriteResult tryProduce(String topic, int partition, String value) {
        return ProduceServiceGrpc.newBlockingStub(channel)
                .produce(ProduceRequest.newBuilder()
                        .setAcks(AckLevel.ACK_LEVEL_QUORUM)
                        .addWrites(PartitionWrite.newBuilder()
                                .setTarget(partition(topic, partition))
                                .setRecords(RecordList.newBuilder()
                                        .addRecords(Record.newBuilder().setValue(ByteString.copyFromUtf8(value)))))
                        .build())
                .getResults(0);
    }

    /**
     * Writes one record with {@code acks=all}, and retries until it is acknowledged. It waits for a leader first, so it
     * writes the record twice only if the leader fails during the write.
     */
    public Appended produce(String topic, int partition, String value) {
        var _ = endOffset(topic, partition);
        return cluster.retry(() -> {
            PartitionWriteResult result = tryProduce(topic, partition, value);
            assertTrue(result.hasAppended(), result::toString);
            return result.getAppended();
        });
    }

    public FetchedPartition fetch(String topic, int partition, long offset) {
        return FetchServiceGrpc.newBlockingStub(channel)
                .fetch(FetchRequest.newBuilder()
                        .addPartitions(FetchPartition.newBuilder()
                                .setTarget(partition(topic, partition))
                                .setOffset(offset))
                        .build())
                .getPartitions(0);
    }

    /**
     * Returns the values from the log start offset to the high watermark. Retries while there is no leader, and fails
     * if the offsets have a gap.
     */
    public List<String> values(String topic, int partition) {
        return cluster.retry(() -> {
            List<String> values = new ArrayList<>();
            long offset = startOffset(topic, partition);
            for (long end = endOffset(topic, partition); offset < end; ) {
                FetchedPartition fetched = fetch(topic, partition, offset);
                assertNotEquals(0, fetched.getData().getRecords().getRecordsCount(), fetched::toString);
                for (Record record : fetched.getData().getRecords().getRecordsList()) {
                    if (record.getOffset() != offset++) {
                        throw new InvariantViolation(
                                "dense-offsets", "Expected offset " + (offset - 1) + ": " + record);
                    }
                    values.add(record.getValue().toStringUtf8());
                }
            }
            return values;
        });
    }

    /** Retries until there is a leader. */
    public long startOffset(String topic, int partition) {
        return listOffset(topic, partition, ListOffsetsPartition.newBuilder().setEarliest(true));
    }

    /** Retries until there is a leader. */
    public long endOffset(String topic, int partition) {
        return listOffset(topic, partition, ListOffsetsPartition.newBuilder().setLatest(true));
    }

    /** Retries until there is a leader. */
    public long listOffset(String topic, int partition, ListOffsetsPartition.Builder query) {
        ListOffsetsRequest request = ListOffsetsRequest.newBuilder()
                .addPartitions(query.setTarget(partition(topic, partition)))
                .build();
        return cluster.retry(() -> {
            ListedOffset listed = FetchServiceGrpc.newBlockingStub(channel)
                    .listOffsets(request)
                    .getOffsets(0);
            assertTrue(listed.hasOffset(), listed::toString);
            return listed.getOffset();
        });
    }

    /** Retries until there is a controller. */
    public long newProducerId() {
        return cluster.retry(() -> ProduceServiceGrpc.newBlockingStub(channel)
                .initProducer(InitProducerRequest.getDefaultInstance())
                .getProducerId());
    }

    // ---- consumer groups ----

    /** Commits an offset for a group without members, and retries until there is a coordinator. */
    public void commit(String group, String topic, int partition, long offset) {
        CommitOffsetsRequest request = CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .addOffsets(OffsetCommit.newBuilder()
                        .setTarget(partition(topic, partition))
                        .setOffset(offset))
                .build();
        cluster.eventually(() -> {
            CommitOffsetsResponse response =
                    OffsetServiceGrpc.newBlockingStub(channel).commitOffsets(request);
            assertFalse(response.getOffsets(0).hasError(), response::toString);
        });
    }

    /** Returns the group's committed offset, or -1 if it has none. Retries until there is a coordinator. */
    public long committed(String group, String topic, int partition) {
        FetchOffsetsRequest request =
                FetchOffsetsRequest.newBuilder().setGroup(group).build();
        return cluster
                .retry(() -> OffsetServiceGrpc.newBlockingStub(channel).fetchOffsets(request))
                .getOffsetsList()
                .stream()
                .filter(committed -> committed.getTarget().equals(partition(topic, partition)))
                .mapToLong(committed -> committed.getOffset())
                .findFirst()
                .orElse(-1);
    }
}
