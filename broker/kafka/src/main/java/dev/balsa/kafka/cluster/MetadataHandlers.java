package dev.balsa.kafka.cluster;

import dev.balsa.broker.api.admin.MetadataApi;
import dev.balsa.broker.api.intercept.InjectedError;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.AuthorizedOperations;
import dev.balsa.kafka.protocol.DoubtfulLookups;
import dev.balsa.kafka.protocol.KafkaCluster;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.BrokerNotAvailableException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Describes brokers, topics and leaders from this broker's metadata. A leader epoch is the Raft term. */
public final class MetadataHandlers {
    private static final byte BROKER_ENDPOINTS = 1;
    private static final byte CONTROLLER_ENDPOINTS = 2;

    private MetadataHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(ApiKeys.METADATA, 0, 13, MetadataRequestData.class, MetadataHandlers::serve)
                        .withNote(
                                "The leader epoch is the Raft term. A follower leaves the in-sync replicas after about 5 s of lag."),
                ApiHandler.of(
                                ApiKeys.DESCRIBE_CLUSTER,
                                0,
                                2,
                                DescribeClusterRequestData.class,
                                MetadataHandlers::describeCluster)
                        .withNote(
                                "Broker endpoints only. Every broker relays admin requests to the active controller."));
    }

    private static CompletableFuture<MetadataResponseData> serve(KafkaRequest request, MetadataRequestData body) {
        return request.api()
                .metadata()
                .serve(
                        request,
                        () -> topicNames(body),
                        () -> metadataWithRights(request, body),
                        MetadataHandlers::withError);
    }

    private static List<String> topicNames(MetadataRequestData body) {
        if (body.topics() == null) {
            return List.of();
        }
        return body.topics().isEmpty()
                ? List.of("")
                : body.topics().stream()
                        .map(topic -> Objects.requireNonNullElse(topic.name(), ""))
                        .toList();
    }

    private static MetadataResponseData withError(MetadataResponseData response, InjectedError error) {
        for (MetadataResponseTopic topic : response.topics()) {
            Failure failure = topic.name() == null ? null : error.of(topic.name());
            if (failure != null) {
                topic.setErrorCode(KafkaErrors.of(failure).code()).partitions().clear();
            }
        }
        return response;
    }

    private static CompletableFuture<MetadataResponseData> metadataWithRights(
            KafkaRequest request, MetadataRequestData body) throws FailureException {
        AuthorizedOperations rights = AuthorizedOperations.of(request);
        return metadata(request, body).thenApply(response -> {
            DoubtfulLookups.onResponse(
                    request, ApiKeys.METADATA, response.topics().stream().flatMapToInt(MetadataHandlers::leaders));
            if (body.includeTopicAuthorizedOperations()) {
                response.topics()
                        .forEach(topic -> topic.setTopicAuthorizedOperations(
                                topic.name() == null ? 0 : rights.onTopic(topic.name())));
            }
            return body.includeClusterAuthorizedOperations()
                    ? response.setClusterAuthorizedOperations(rights.onCluster())
                    : response;
        });
    }

    private static IntStream leaders(MetadataResponseTopic topic) {
        return topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()
                ? IntStream.of(LeaderAndEpoch.UNKNOWN_ID)
                : topic.partitions().stream().mapToInt(MetadataResponsePartition::leaderId);
    }

    private static CompletableFuture<MetadataResponseData> metadata(KafkaRequest request, MetadataRequestData body)
            throws FailureException {
        if (!request.api().access().isLoaded()) {
            // Clients would take recent topics and partitions for deleted, and fail their records.
            throw new BrokerNotAvailableException("this broker is still catching up with the cluster's metadata");
        }
        if (body.topics() == null || (request.version() == 0 && body.topics().isEmpty())) {
            MetadataApi.View view = request.api().metadata().describe(request, List.of());
            return CompletableFuture.completedFuture(response(request, view));
        }
        Set<String> names = new LinkedHashSet<>();
        Set<Uuid> ids = new LinkedHashSet<>();
        for (MetadataRequestTopic topic : body.topics()) {
            if (!topic.topicId().equals(Uuid.ZERO_UUID) && request.version() >= 12) {
                ids.add(topic.topicId());
            } else if (topic.name() != null) {
                names.add(topic.name());
            } else {
                throw new InvalidRequestException("a topic has neither a name nor an id");
            }
        }
        // A lag monitor would read an empty __consumer_offsets and report no lag, instead of failing.
        List<String> creatable = new ArrayList<>(names);
        creatable.removeIf(Topic::isInternal);
        CompletableFuture<Map<String, Failure>> created = body.allowAutoTopicCreation()
                ? request.api().metadata().autoCreate(request, creatable)
                : CompletableFuture.completedFuture(Map.of());
        return created.thenComposeAsync(
                failures -> Futures.of(() -> describe(request, names, ids, failures)),
                request.connection().orElseThrow().loop());
    }

    private static MetadataResponseData describe(
            KafkaRequest request, Set<String> names, Set<Uuid> ids, Map<String, Failure> notCreated)
            throws FailureException {
        Set<String> wanted = new LinkedHashSet<>(names);
        ids.stream()
                .flatMap(id -> Stream.ofNullable(request.cluster().topic(id)))
                .forEach(topic -> wanted.add(topic.name()));
        MetadataApi.View view = wanted.isEmpty()
                ? request.api().metadata().describeBrokers(request)
                : request.api().metadata().describe(request, List.copyOf(wanted));
        MetadataResponseData response = response(request, view);
        Set<Uuid> foundIds =
                response.topics().stream().map(MetadataResponseTopic::topicId).collect(Collectors.toSet());
        for (String name : names) {
            if (response.topics().find(name) == null) {
                response.topics()
                        .add(new MetadataResponseTopic()
                                .setName(name)
                                .setErrorCode(missing(name, view.errors().getOrDefault(name, notCreated.get(name)))
                                        .code()));
            }
        }
        for (Uuid id : ids) {
            if (!foundIds.contains(id)) {
                response.topics()
                        .add(new MetadataResponseTopic()
                                .setName(null)
                                .setTopicId(id)
                                .setErrorCode(Errors.UNKNOWN_TOPIC_ID.code()));
            }
        }
        return response;
    }

    static Errors missing(String name, @Nullable Failure cause) {
        try {
            TopicName.check(name);
        } catch (FailureException e) {
            return KafkaErrors.of(e.failure());
        }
        return cause == null || TopicName.isInternal(name) ? Errors.UNKNOWN_TOPIC_OR_PARTITION : KafkaErrors.of(cause);
    }

    private static MetadataResponseData response(KafkaRequest request, MetadataApi.View view) {
        Map<Integer, Node> nodes = nodes(request, view);
        Set<Integer> live = liveBrokers(view);
        var response =
                new MetadataResponseData().setClusterId(request.api().identity().clusterId());
        for (TopicImage topic : view.topics()) {
            var described = new MetadataResponseTopic()
                    .setName(topic.name())
                    .setTopicId(KafkaCluster.topicId(topic))
                    .setIsInternal(TopicName.isInternal(topic.name()));
            for (PartitionImage partition : topic.partitions()) {
                described.partitions().add(describe(request.api().metadata(), partition, nodes.keySet(), live));
            }
            response.topics().add(described);
        }
        // A broker that may be cut off cannot tell who is alive, and must not become the only one that a client knows.
        if (!request.api().metadata().isCutOff()) {
            nodes.keySet().retainAll(live);
        }
        for (Node node : nodes.values()) {
            response.brokers()
                    .add(new MetadataResponseBroker()
                            .setNodeId(node.id())
                            .setHost(node.host())
                            .setPort(node.port())
                            .setRack(node.rack()));
        }
        return response.setControllerId(controllerId(request, view, nodes.keySet()));
    }

    /** @param live gains the in-sync replicas, which the controller may not have reported as alive yet */
    static MetadataResponsePartition describe(
            MetadataApi metadata, PartitionImage partition, Set<Integer> listening, Set<Integer> live) {
        LeaderAndEpoch leader = metadata.leader(partition);
        var described = new MetadataResponsePartition()
                .setPartitionIndex(partition.partition())
                .setLeaderEpoch(leader.leaderEpoch());
        if (listening.contains(leader.leaderId())) {
            live.add(leader.leaderId());
            described.setLeaderId(leader.leaderId());
        } else {
            described.setLeaderId(LeaderAndEpoch.UNKNOWN_ID).setErrorCode(Errors.LEADER_NOT_AVAILABLE.code());
        }
        List<Integer> inSync = metadata.inSync(partition);
        live.addAll(inSync);
        // After a cancelled reassignment, the leader may be on a broker that is no longer assigned.
        List<Integer> replicas = Stream.concat(partition.allBrokers().stream(), inSync.stream())
                .distinct()
                .toList();
        return described
                .setReplicaNodes(replicas)
                .setIsrNodes(inSync)
                .setOfflineReplicas(
                        replicas.stream().filter(id -> !live.contains(id)).toList());
    }

    private static CompletableFuture<DescribeClusterResponseData> describeCluster(
            KafkaRequest request, DescribeClusterRequestData body) throws FailureException {
        if (body.endpointType() != BROKER_ENDPOINTS) {
            Errors error = body.endpointType() == CONTROLLER_ENDPOINTS
                    ? Errors.MISMATCHED_ENDPOINT_TYPE
                    : Errors.UNSUPPORTED_ENDPOINT_TYPE;
            throw error.exception("this listener belongs to a broker; use bootstrap.servers");
        }
        MetadataApi.View view = request.api().metadata().describeBrokers(request);
        Map<Integer, Node> nodes = nodes(request, view);
        Set<Integer> live = liveBrokers(view);
        // The Java client looks up the leaders of DescribeTopicPartitions in this response.
        nodes.keySet().stream().filter(request.api().metadata()::isConnected).forEach(live::add);
        live.retainAll(nodes.keySet());
        var response = new DescribeClusterResponseData()
                .setClusterId(request.api().identity().clusterId())
                .setControllerId(controllerId(request, view, live));
        if (body.includeClusterAuthorizedOperations()) {
            response.setClusterAuthorizedOperations(
                    AuthorizedOperations.of(request).onCluster());
        }
        for (Node node : nodes.values()) {
            boolean isFenced = !live.contains(node.id());
            if (!isFenced || body.includeFencedBrokers()) {
                response.brokers()
                        .add(new DescribeClusterBroker()
                                .setBrokerId(node.id())
                                .setHost(node.host())
                                .setPort(node.port())
                                .setRack(node.rack())
                                .setIsFenced(isFenced));
            }
        }
        return CompletableFuture.completedFuture(response);
    }

    static Map<Integer, Node> nodes(KafkaRequest request, MetadataApi.View view) {
        Map<Integer, Node> nodes = new TreeMap<>();
        view.brokers()
                .forEach(broker -> request.cluster()
                        .node(broker.registration().id())
                        .ifPresent(node -> nodes.put(node.id(), node)));
        return nodes;
    }

    /** Kafka unlists a broker as it moves its leaders. Admin clients rely on that when they ask every broker. */
    static Set<Integer> liveBrokers(MetadataApi.View view) {
        return view.brokers().stream()
                .filter(broker -> broker.alive() && !broker.hasFailedOver())
                .map(broker -> broker.registration().id())
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** The active controller may have no Kafka listener. This broker then takes its requests and relays them. */
    private static int controllerId(KafkaRequest request, MetadataApi.View view, Set<Integer> reachable) {
        return reachable.contains(view.controllerId())
                ? view.controllerId()
                : request.api().identity().brokerId();
    }
}
