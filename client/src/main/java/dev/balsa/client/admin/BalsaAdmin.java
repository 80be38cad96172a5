package dev.balsa.client.admin;

import dev.balsa.client.BalsaException;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.group.CommitOrder;
import dev.balsa.client.net.BootstrapServers;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ChannelFactory;
import dev.balsa.client.net.ClientSecurity;
import dev.balsa.client.net.IsolationLevels;
import dev.balsa.client.net.NettyChannelFactory;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.proto.v1.AddPartitionsRequest;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.CancelReassignmentRequest;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.DescribeReplicationRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetTopicRequest;
import dev.balsa.proto.v1.GetTopicResponse;
import dev.balsa.proto.v1.ListDataDirectoriesRequest;
import dev.balsa.proto.v1.ListElectionsRequest;
import dev.balsa.proto.v1.ListMirrorsRequest;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListOffsetsResponse;
import dev.balsa.proto.v1.ListReplicasRequest;
import dev.balsa.proto.v1.ListTopicsRequest;
import dev.balsa.proto.v1.ListTopicsResponse;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.ReassignPartitionRequest;
import dev.balsa.proto.v1.ReplicaAssignment;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import io.grpc.Status;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Administers topics, partitions and the cluster. Calls block for up to {@code default.api.timeout.ms}, retry transient
 * errors, and throw {@link BalsaException} on failure. Thread-safe.
 */
public final class BalsaAdmin implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BalsaAdmin.class);
    private static final int MAX_RESPONSE_BYTES = 16 << 20;

    private final BrokerCalls calls;
    private final CommitOrder resets = new CommitOrder();

    /** @param options see {@link AdminOptions}; unknown keys are logged and ignored */
    public BalsaAdmin(Map<?, ?> options) {
        this(options, new NettyChannelFactory(MAX_RESPONSE_BYTES, ClientSecurity.of(options)), new Random());
    }

    BalsaAdmin(Map<?, ?> options, ChannelFactory channels, RandomGenerator random) {
        OptionValues values = AdminOptions.TABLE.read(options);
        values.logWarnings(LOG);
        BootstrapServers.checkAll(AdminOptions.BOOTSTRAP_SERVERS, values.list(AdminOptions.BOOTSTRAP_SERVERS));
        this.calls = new BrokerCalls(values, channels, random);
    }

    /**
     * Creates a topic and waits up to 10 s for its leaders. If a response is lost and the retry finds a
     * matching topic, the call succeeds.
     */
    public TopicDescription createTopic(NewTopic topic) {
        CreateTopicRequest request = CreateTopicRequest.newBuilder()
                .setName(topic.name())
                .setPartitions(topic.partitions())
                .setReplicationFactor(topic.replicationFactor())
                .putAllConfigs(topic.configs())
                .addAllAssignments(topic.assignments().stream()
                        .map(brokers -> ReplicaAssignment.newBuilder()
                                .addAllReplicas(brokers)
                                .build())
                        .toList())
                .build();
        return calls.change(
                        TopicServiceGrpc.getCreateTopicMethod(),
                        request,
                        Reason.REASON_TOPIC_EXISTS,
                        () -> matches(topic, describeTopic(topic.name())))
                .map(ResponseMapper::topic)
                .orElseGet(() -> describeTopic(topic.name()));
    }

    /** Compares only config keys, because brokers normalize the values. */
    private static boolean matches(NewTopic requested, TopicDescription existing) {
        return requested.configs().keySet().equals(existing.configs().keySet())
                && (requested.assignments().isEmpty()
                        || requested
                                .assignments()
                                .equals(existing.partitions().stream()
                                        .map(PartitionDescription::replicas)
                                        .toList()))
                && (requested.partitions() == 0
                        || requested.partitions() == existing.partitions().size())
                && (requested.replicationFactor() == 0
                        || requested.replicationFactor() == existing.replicationFactor());
    }

    /** Returns all topics, ordered by name. */
    public List<TopicListing> listTopics() {
        return BrokerCalls.allPages(
                token -> calls.call(
                        TopicServiceGrpc.getListTopicsMethod(),
                        ListTopicsRequest.newBuilder().setPageToken(token).build()),
                ListTopicsResponse::getNextPageToken,
                page -> page.getTopicsList().stream()
                        .map(topic -> new TopicListing(
                                topic.getName(),
                                topic.getTopicId(),
                                topic.getPartitions(),
                                topic.getReplicationFactor())));
    }

    /** Reads a topic's configuration and assignment from the active controller. */
    public TopicDescription describeTopic(String name) {
        return describeTopic(name, false);
    }

    /** Like {@link #describeTopic(String)}, but needs no controller quorum and may miss recent changes. */
    public TopicDescription describeTopicFromAnyBroker(String name) {
        return describeTopic(name, true);
    }

    private TopicDescription describeTopic(String name, boolean allowStale) {
        GetTopicResponse response = calls.call(
                TopicServiceGrpc.getGetTopicMethod(),
                GetTopicRequest.newBuilder()
                        .setName(name)
                        .setAllowStale(allowStale)
                        .build());
        return ResponseMapper.topic(response);
    }

    /**
     * Returns the origin of a topic, or nothing if it was never a mirror, does not exist or may not be described. Needs
     * no controller quorum, and may miss recent changes.
     */
    public Optional<MirrorDescription> describeMirror(String topic) {
        ListMirrorsRequest request = ListMirrorsRequest.newBuilder()
                .addTopics(topic)
                .setAllowStale(true)
                .build();
        return calls.call(MirrorServiceGrpc.getListMirrorsMethod(), request).getMirrorsList().stream()
                .findFirst()
                .map(MirrorTopic::getLink)
                .map(link -> new MirrorDescription(
                        link.getSource().getClusterId(), link.getPromotedAtMs(), link.getPromotedEndOffsetsList()));
    }

    /**
     * Atomically sets or resets topic configs. Partition leaders apply the change asynchronously.
     *
     * @param set keys and their new values
     * @param reset keys to restore to their defaults
     * @return the updated topic
     * @throws BalsaException with reason {@code INVALID_CONFIG} for an unknown key or a value out of range
     */
    public TopicDescription alterTopic(String name, Map<String, String> set, Collection<String> reset) {
        calls.call(
                TopicServiceGrpc.getAlterTopicMethod(),
                AlterTopicRequest.newBuilder()
                        .setName(name)
                        .putAllSetConfigs(set)
                        .addAllDeleteConfigs(reset)
                        .build());
        return describeTopic(name);
    }

    /** Deletes a topic and its records. */
    public void deleteTopic(String name) {
        calls.delete(
                TopicServiceGrpc.getDeleteTopicMethod(),
                DeleteTopicRequest.newBuilder().setName(name).build(),
                Reason.REASON_UNKNOWN_TOPIC);
    }

    /** @param total the new partition count; must exceed the current one */
    public TopicDescription addPartitions(String name, int total) {
        AddPartitionsRequest request = AddPartitionsRequest.newBuilder()
                .setName(name)
                .setPartitions(total)
                .build();
        calls.change(
                TopicServiceGrpc.getAddPartitionsMethod(),
                request,
                Reason.REASON_INVALID_PARTITIONS,
                () -> describeTopic(name).partitions().size() == total);
        return describeTopic(name);
    }

    /**
     * Transfers leadership of a partition to another voter. Clients see a short delay but no error.
     *
     * @param toBroker empty to pick the most up-to-date voter
     * @return the new leader epoch
     */
    public int transferLeadership(TopicPartition partition, OptionalInt toBroker) {
        TransferLeadershipRequest.Builder request =
                TransferLeadershipRequest.newBuilder().setTarget(PartitionMessages.toProto(partition));
        toBroker.ifPresent(request::setToBroker);
        return calls.call(PartitionServiceGrpc.getTransferLeadershipMethod(), request.build())
                .getLeaderEpoch();
    }

    /**
     * Starts a reassignment, replacing any in progress, and returns once it is recorded. The partition stays available.
     * The reassignment is complete when {@link PartitionDescription#targetReplicas} is empty.
     *
     * @param replicas broker ids, the preferred leader first
     */
    public PartitionDescription reassignPartition(TopicPartition partition, List<Integer> replicas) {
        ReassignPartitionRequest request = ReassignPartitionRequest.newBuilder()
                .setTarget(PartitionMessages.toProto(partition))
                .addAllReplicas(replicas)
                .build();
        return ResponseMapper.partition(calls.call(PartitionServiceGrpc.getReassignPartitionMethod(), request)
                .getPartition());
    }

    /**
     * Sends a partition back to the brokers that it had before its reassignment, and returns once that is recorded.
     *
     * @throws BalsaException with reason {@code NO_REASSIGNMENT_IN_PROGRESS} if it is not moving, which may also be the
     *     effect of an attempt whose response was lost
     */
    public PartitionDescription cancelReassignment(TopicPartition partition) {
        CancelReassignmentRequest request = CancelReassignmentRequest.newBuilder()
                .setTarget(PartitionMessages.toProto(partition))
                .build();
        return ResponseMapper.partition(calls.call(PartitionServiceGrpc.getCancelReassignmentMethod(), request)
                .getPartition());
    }

    /**
     * Permanently deletes all records before an offset on all replicas. Returns once they are no longer readable.
     *
     * @param beforeOffset the first offset to keep, or -1 for the current end offset; a no-op at or below the log start
     *     offset
     * @return the new log start offset
     * @throws BalsaException with reason {@code OFFSET_OUT_OF_RANGE} for an offset beyond the end
     */
    public long deleteRecords(TopicPartition partition, long beforeOffset) {
        // Resolve the end offset once, so that a retry does not delete records written in the meantime.
        long first = beforeOffset == -1 ? listOffset(partition, new OffsetSpec.Latest()) : beforeOffset;
        DeleteRecordsRequest request = DeleteRecordsRequest.newBuilder()
                .setTarget(PartitionMessages.toProto(partition))
                .setBeforeOffset(first)
                .build();
        return calls.call(PartitionServiceGrpc.getDeleteRecordsMethod(), request)
                .getLogStartOffset();
    }

    /**
     * Looks up an offset of a partition.
     *
     * @return -1 if no record has a timestamp at or after the requested one
     */
    public long listOffset(TopicPartition partition, OffsetSpec spec) {
        return listOffset(partition, spec, IsolationLevel.READ_UNCOMMITTED);
    }

    /**
     * Like {@link #listOffset(TopicPartition, OffsetSpec)}; with {@code READ_COMMITTED}, the partition ends at its last
     * stable offset.
     */
    public long listOffset(TopicPartition partition, OffsetSpec spec, IsolationLevel isolation) {
        ListOffsetsRequest request = ListOffsetsRequest.newBuilder()
                .setIsolationLevel(IsolationLevels.toProto(isolation))
                .addPartitions(query(spec).setTarget(PartitionMessages.toProto(partition)))
                .build();
        return calls.call(FetchServiceGrpc.getListOffsetsMethod(), request, BalsaAdmin::failure)
                .getOffsets(0)
                .getOffset();
    }

    /** Prepares a search of all partitions of a topic. It sends no request until its first step. */
    public RecordSearch search(String topic, RecordSearch.Filter filter, IsolationLevel isolation) {
        return new RecordSearch(calls, topic, filter, isolation);
    }

    private static ListOffsetsPartition.Builder query(OffsetSpec spec) {
        ListOffsetsPartition.Builder query = ListOffsetsPartition.newBuilder();
        if (spec instanceof OffsetSpec.Timestamp timestamp) {
            return query.setTimestampMs(timestamp.timestampMs());
        }
        return spec instanceof OffsetSpec.Earliest ? query.setEarliest(true) : query.setLatest(true);
    }

    private static @Nullable BrokerFailure failure(ListOffsetsResponse response) {
        if (response.getOffsetsCount() != 1) {
            return BrokerFailure.ofClient(Status.Code.INTERNAL, "the broker's response contains no result");
        }
        ListedOffset listed = response.getOffsets(0);
        return listed.hasError() ? BrokerFailure.of(listed.getError()) : null;
    }

    /**
     * Returns the leader, offsets and replica progress of each partition of a topic, ordered by partition. Needs no
     * controller quorum.
     *
     * @throws BalsaException with reason {@code UNKNOWN_TOPIC} if the topic does not exist
     */
    public List<ReplicationDescription> describeReplication(String topic) {
        calls.preferResponsiveBroker();
        DescribeReplicationRequest request =
                DescribeReplicationRequest.newBuilder().setTopic(topic).build();
        return calls.call(ClusterServiceGrpc.getDescribeReplicationMethod(), request).getPartitionsList().stream()
                .map(ResponseMapper::replication)
                .toList();
    }

    /**
     * Checks the health of the cluster. Needs no controller quorum; takes up to three seconds if a broker is
     * unresponsive, and up to ten if an election does not end.
     */
    public ClusterDescription describeCluster() {
        calls.preferResponsiveBroker();
        ClusterDescription cluster = ResponseMapper.cluster(
                calls.call(ClusterServiceGrpc.getGetClusterMethod(), GetClusterRequest.getDefaultInstance()));
        calls.addEndpoints(
                cluster.brokers().stream().map(BrokerDescription::endpoint).toList());
        return cluster;
    }

    /**
     * Lists the elections that one broker has learned of since it started, newest first. Needs no controller quorum.
     *
     * @param topic empty for all topics and the controller quorum
     */
    public List<ElectionListing> listElections(String topic) {
        calls.preferResponsiveBroker();
        ListElectionsRequest request =
                ListElectionsRequest.newBuilder().setTopic(topic).build();
        return calls.call(ClusterServiceGrpc.getListElectionsMethod(), request).getBurstsList().stream()
                .map(ElectionListing::of)
                .toList();
    }

    /**
     * Lists the replicas hosted by one broker.
     *
     * @param endpoint the broker's host:port
     * @param topic empty for all topics
     */
    public List<ReplicaDescription> listReplicas(String endpoint, String topic) {
        return calls
                .callBroker(
                        endpoint,
                        ClusterServiceGrpc.getListReplicasMethod(),
                        ListReplicasRequest.newBuilder().setTopic(topic).build(),
                        id -> ListReplicasRequest.newBuilder()
                                .setTopic(topic)
                                .setBrokerId(id)
                                .build())
                .getReplicasList()
                .stream()
                .map(ResponseMapper::replica)
                .toList();
    }

    /** Lists one broker's data directories, starting with the one that holds the metadata log. */
    public List<DataDirectoryDescription> listDataDirectories(int brokerId) {
        var request =
                ListDataDirectoriesRequest.newBuilder().setBrokerId(brokerId).build();
        return calls.call(ClusterServiceGrpc.getListDataDirectoriesMethod(), request).getDirectoriesList().stream()
                .map(ResponseMapper::directory)
                .toList();
    }

    /** Consumer group administration; usable until this client is closed. */
    public GroupAdmin groups() {
        return new GroupAdmin(calls, resets);
    }

    /** Transaction administration; usable until this client is closed. */
    public TransactionAdmin transactions() {
        return new TransactionAdmin(calls);
    }

    /** Growing, shrinking and balancing the cluster; usable until this client is closed. */
    public MembershipAdmin membership() {
        return new MembershipAdmin(calls);
    }

    /** Run-time options; usable until this client is closed. */
    public ConfigAdmin configs() {
        return new ConfigAdmin(calls);
    }

    /** Users, ACLs and quotas; usable until this client is closed. */
    public SecurityAdmin security() {
        return new SecurityAdmin(calls);
    }

    /** Upgrades and disaster recovery; usable until this client is closed. */
    public MaintenanceAdmin maintenance() {
        return new MaintenanceAdmin(calls);
    }

    /** Queues; usable until this client is closed. */
    public QueueAdmin queues() {
        return new QueueAdmin(calls);
    }

    /** Backups and restores; usable until this client is closed. */
    public BackupAdmin backups() {
        return new BackupAdmin(calls);
    }

    /** Cancels all calls and closes all connections. */
    @Override
    public void close() {
        calls.close();
    }
}
