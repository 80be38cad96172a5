package dev.balsa.kafka.admin;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.net.Endpoint;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaRequest;
import dev.balsa.proto.v1.AddControllerRequest;
import dev.balsa.proto.v1.DecommissionBrokerRequest;
import dev.balsa.proto.v1.DescribeQuorumResponse;
import dev.balsa.proto.v1.QuorumReplica;
import dev.balsa.proto.v1.RemoveControllerRequest;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Node;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.message.UnregisterControllerRequestData;
import org.apache.kafka.common.message.UnregisterControllerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.jspecify.annotations.Nullable;

/** Describes and changes the controller quorum (KIP-836, KIP-853), and removes nodes that are gone. */
public final class QuorumHandlers {
    private static final String METADATA_TOPIC = "__cluster_metadata";

    private QuorumHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ControllerRelay.api(
                                ApiKeys.DESCRIBE_QUORUM,
                                2,
                                DescribeQuorumRequestData.class,
                                DescribeQuorumResponseData.class,
                                QuorumHandlers::describe)
                        .withNote("Offsets are Raft indexes, and a directory id is the incarnation."),
                ControllerRelay.api(
                                ApiKeys.ADD_RAFT_VOTER,
                                1,
                                AddRaftVoterRequestData.class,
                                AddRaftVoterResponseData.class,
                                QuorumHandlers::addVoter)
                        .withNote("Any running node can be added, and keeps its listeners. Responds before it votes."),
                ControllerRelay.api(
                                ApiKeys.REMOVE_RAFT_VOTER,
                                0,
                                RemoveRaftVoterRequestData.class,
                                RemoveRaftVoterResponseData.class,
                                QuorumHandlers::removeVoter)
                        .withNote("Responds before the voter has left. The node stays an observer."),
                ControllerRelay.api(
                                ApiKeys.UNREGISTER_BROKER,
                                0,
                                UnregisterBrokerRequestData.class,
                                UnregisterBrokerResponseData.class,
                                (request, body) -> unregister(request, body.brokerId(), Errors.BROKER_ID_NOT_REGISTERED)
                                        .thenApply(_ -> new UnregisterBrokerResponseData()))
                        .withNote(
                                "Decommissions a stopped node: its replicas move, and its data directory cannot rejoin."),
                ControllerRelay.api(
                                ApiKeys.UNREGISTER_CONTROLLER,
                                0,
                                UnregisterControllerRequestData.class,
                                UnregisterControllerResponseData.class,
                                QuorumHandlers::unregisterController)
                        .withNote("As UnregisterBroker, for a node that is only a controller."));
    }

    private static CompletableFuture<DescribeQuorumResponseData> describe(
            KafkaRequest request, DescribeQuorumRequestData body) {
        boolean isMetadataLog =
                body.equals(DescribeQuorumRequest.singletonRequest(new TopicPartition(METADATA_TOPIC, 0)));
        return request.api()
                .quorum()
                .describe(request)
                .thenApply(quorum -> isMetadataLog
                        ? response(request, quorum)
                        : DescribeQuorumRequest.getPartitionLevelErrorResponse(
                                body, Errors.UNKNOWN_TOPIC_OR_PARTITION));
    }

    private static DescribeQuorumResponseData response(KafkaRequest request, DescribeQuorumResponse quorum) {
        var log = new PartitionData()
                .setLeaderId(quorum.getLeaderId())
                .setLeaderEpoch(quorum.getLeaderEpoch())
                .setHighWatermark(quorum.getCommitIndex());
        var response = new DescribeQuorumResponseData()
                .setTopics(List.of(new TopicData().setTopicName(METADATA_TOPIC).setPartitions(List.of(log))));
        boolean hasIdentities = request.version() >= 2;
        for (QuorumReplica replica : quorum.getReplicasList()) {
            int id = replica.getBrokerId();
            (replica.getVoter() ? log.currentVoters() : log.observers())
                    .add(new ReplicaState()
                            .setReplicaId(id)
                            .setReplicaDirectoryId(hasIdentities ? directoryId(replica) : Uuid.ZERO_UUID)
                            .setLogEndOffset(replica.getMatchIndex())
                            .setLastFetchTimestamp(replica.getLastContactTimeMs())
                            .setLastCaughtUpTimestamp(replica.getCaughtUp() ? replica.getLastContactTimeMs() : -1));
            BrokerRegistration broker = request.api().metadata().broker(id);
            // While a disk is being replaced, its broker has two voters.
            if (hasIdentities
                    && replica.getVoter()
                    && broker != null
                    && response.nodes().find(id) == null) {
                Endpoint endpoint = Endpoint.parse(broker.peerEndpoint());
                var node = new Node().setNodeId(id);
                node.listeners()
                        .add(new DescribeQuorumResponseData.Listener()
                                .setName("CONTROLLER")
                                .setHost(endpoint.host())
                                .setPort(endpoint.port()));
                response.nodes().add(node);
            }
        }
        return response;
    }

    private static Uuid directoryId(QuorumReplica replica) {
        UUID id = UUID.fromString(replica.getIncarnation());
        return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    private static CompletableFuture<AddRaftVoterResponseData> addVoter(
            KafkaRequest request, AddRaftVoterRequestData body) throws FailureException {
        return replicasOf(request, body.clusterId(), body.voterId())
                .thenCompose(replicas -> {
                    if (replicas.stream().anyMatch(QuorumReplica::getVoter)) {
                        throw Errors.DUPLICATE_VOTER.exception("node " + body.voterId() + " is a controller already");
                    }
                    if (replicas.stream().noneMatch(one -> directoryId(one).equals(body.voterDirectoryId()))) {
                        throw Errors.INVALID_REQUEST.exception(
                                "no observer has this id and directory id; start the node, and describe the quorum");
                    }
                    return request.api()
                            .membership()
                            .addController(
                                    request,
                                    AddControllerRequest.newBuilder()
                                            .setBrokerId(body.voterId())
                                            .build());
                })
                .thenApply(_ -> new AddRaftVoterResponseData());
    }

    private static CompletableFuture<RemoveRaftVoterResponseData> removeVoter(
            KafkaRequest request, RemoveRaftVoterRequestData body) throws FailureException {
        return replicasOf(request, body.clusterId(), body.voterId())
                .thenCompose(replicas -> {
                    if (replicas.stream()
                            .noneMatch(one -> one.getVoter() && directoryId(one).equals(body.voterDirectoryId()))) {
                        throw Errors.VOTER_NOT_FOUND.exception(
                                "no voter has this id and directory id; describe the quorum");
                    }
                    if (replicas.size() > 1) {
                        throw Errors.INVALID_REQUEST.exception(
                                "the node has a new directory; wait until that has replaced the old one by itself");
                    }
                    return request.api()
                            .membership()
                            .removeController(
                                    request,
                                    RemoveControllerRequest.newBuilder()
                                            .setBrokerId(body.voterId())
                                            .build());
                })
                .thenApply(_ -> new RemoveRaftVoterResponseData());
    }

    /** Returns a node's replicas of the metadata log. A denial takes precedence over what they reveal. */
    private static CompletableFuture<List<QuorumReplica>> replicasOf(
            KafkaRequest request, @Nullable String clusterId, int nodeId) throws FailureException {
        request.api().access().of(request).require(AclOperation.ALTER, Resource.CLUSTER);
        if (clusterId != null && !clusterId.equals(request.api().identity().clusterId())) {
            throw Errors.INCONSISTENT_CLUSTER_ID.exception("the request is for another cluster; check the address");
        }
        return request.api()
                .quorum()
                .describe(request)
                .thenApply(quorum -> quorum.getReplicasList().stream()
                        .filter(replica -> replica.getBrokerId() == nodeId)
                        .toList());
    }

    /** A node with both roles has one registration, which it needs as a broker. */
    private static CompletableFuture<UnregisterControllerResponseData> unregisterController(
            KafkaRequest request, UnregisterControllerRequestData body) throws FailureException {
        request.api().access().of(request).require(AclOperation.ALTER, Resource.CLUSTER);
        BrokerRegistration node = request.api().metadata().broker(body.controllerId());
        if (node != null && !node.controllerOnly()) {
            throw Errors.INVALID_REQUEST.exception("the node is also a broker; unregister it as one");
        }
        return unregister(request, body.controllerId(), Errors.CONTROLLER_ID_NOT_REGISTERED)
                .thenApply(_ -> new UnregisterControllerResponseData());
    }

    /** A running node could register again with Kafka, whereas a decommission is final. */
    private static CompletableFuture<?> unregister(KafkaRequest request, int nodeId, Errors ifUnknown)
            throws FailureException {
        request.api().access().of(request).require(AclOperation.ALTER, Resource.CLUSTER);
        if (request.api().metadata().broker(nodeId) == null) {
            throw ifUnknown.exception("there is no node " + nodeId + "; describe the cluster");
        }
        if (request.api().metadata().isConnected(nodeId)) {
            throw Errors.INVALID_REQUEST.exception(
                    "node " + nodeId + " is running; stop it first, or run `balsa broker decommission " + nodeId + "`");
        }
        if (request.api().metadata().divergenceBlocksRemoval(nodeId)) {
            throw Errors.INVALID_REQUEST.exception("node " + nodeId + " has diverged and may hold the only copy of some"
                    + " records; start it and resolve that, or run `balsa broker decommission " + nodeId + " --force`");
        }
        return request.api()
                .membership()
                .decommission(
                        request,
                        DecommissionBrokerRequest.newBuilder()
                                .setBrokerId(nodeId)
                                .build());
    }
}
