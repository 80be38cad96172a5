package dev.balsa.kafka.admin;

import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.Chunks;
import dev.balsa.kafka.protocol.KafkaCluster;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import dev.balsa.proto.v1.OptionEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResultCollection;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResultCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/** Creates and deletes topics, and adds partitions. */
public final class TopicHandlers {
    private static final int DEFAULT = -1;
    private static final int OPTION_BYTES = 64;
    private static final String ASSIGNMENTS = "A manual assignment needs a live majority for each partition.";

    private TopicHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(ApiKeys.CREATE_TOPICS, 2, 7, CreateTopicsRequestData.class, TopicHandlers::create)
                        .withErrors(KafkaErrors::controller)
                        .withNote(ASSIGNMENTS),
                ApiHandler.of(ApiKeys.DELETE_TOPICS, 1, 6, DeleteTopicsRequestData.class, TopicHandlers::delete)
                        .withErrors(KafkaErrors::controller),
                ApiHandler.of(
                                ApiKeys.CREATE_PARTITIONS,
                                0,
                                3,
                                CreatePartitionsRequestData.class,
                                TopicHandlers::addPartitions)
                        .withErrors(KafkaErrors::controller)
                        .withNote(ASSIGNMENTS));
    }

    private static CompletableFuture<CreateTopicsResponseData> create(
            KafkaRequest request, CreateTopicsRequestData body) {
        return ControllerRelay.serve(
                        request,
                        body,
                        CreateTopicsResponseData.class,
                        () -> oncePerTopic(
                                        body.topics(),
                                        CreatableTopic::name,
                                        (topic, mentions) -> create(request, topic, mentions, body.validateOnly()))
                                .thenApply(results -> new CreateTopicsResponseData()
                                        .setTopics(new CreatableTopicResultCollection(results))))
                .thenCompose(response -> Futures.all(response.topics().stream()
                                // The client is about to ask this broker for the topic.
                                .filter(topic -> topic.errorCode() == Errors.NONE.code() && !body.validateOnly())
                                .map(topic -> request.api().admin().awaitTopic(topic.name()))
                                .toList())
                        .thenApply(_ -> response));
    }

    private static CompletableFuture<CreatableTopicResult> create(
            KafkaRequest request, CreatableTopic topic, int mentions, boolean validateOnly) {
        var result = new CreatableTopicResult().setName(topic.name());
        AdminApi admin = request.api().admin();
        Futures.Start<Void> creation = () -> {
            Access access = request.api().access().of(request);
            return admin.createTopic(request, command(topic, validateOnly), true)
                    .thenAccept(created -> describe(request, access, created.topic(), result));
        };
        return ifUnique(mentions, creation)
                .thenApply(error -> result.setErrorCode(error.error().code()).setErrorMessage(error.message()));
    }

    private static void describe(KafkaRequest request, Access access, TopicImage topic, CreatableTopicResult result) {
        result.setTopicId(KafkaCluster.topicId(topic))
                .setNumPartitions(topic.partitions().size())
                .setReplicationFactor((short) topic.replicationFactor());
        // The options include the defaults of the brokers (KIP-525).
        if (!access.allows(AclOperation.DESCRIBE_CONFIGS, Resource.topic(topic.name()))) {
            result.setTopicConfigErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
            return;
        }
        List<OptionEntry> options = request.api().configs().describe(topic);
        try {
            request.memory().reserveListing((long) OPTION_BYTES * options.size());
        } catch (FailureException e) {
            // The topic exists, so only the listing of its options fails.
            result.setTopicConfigErrorCode(KafkaErrors.controller(e.failure()).code());
            return;
        }
        for (OptionEntry entry : options) {
            result.configs()
                    .add(new CreatableTopicConfigs()
                            .setName(entry.getName())
                            .setValue(entry.getValue())
                            .setConfigSource(ConfigHandlers.source(entry.getSource())));
        }
    }

    private static ControllerCommand.CreateTopic command(CreatableTopic topic, boolean validateOnly) {
        Map<String, String> configs = new HashMap<>();
        topic.configs().forEach(config -> configs.put(config.name(), config.value()));
        if (configs.containsValue(null)) {
            throw Errors.INVALID_CONFIG.exception("an option has no value; set one or omit the option");
        }
        return new ControllerCommand.CreateTopic(
                topic.name(),
                count(topic.numPartitions()),
                count(topic.replicationFactor()),
                configs,
                validateOnly,
                assignments(topic));
    }

    /** Kafka's default is the controller's invalid value, and the other way round. */
    private static int count(int requested) {
        return switch (requested) {
            case DEFAULT -> 0;
            case 0 -> -1;
            default -> requested;
        };
    }

    /** A repeated or skipped number leaves a partition without replicas, which the controller rejects. */
    private static List<List<Integer>> assignments(CreatableTopic topic) {
        Map<Integer, List<Integer>> brokers = new HashMap<>();
        topic.assignments().forEach(one -> brokers.put(one.partitionIndex(), one.brokerIds()));
        return IntStream.range(0, topic.assignments().size())
                .mapToObj(partition -> brokers.getOrDefault(partition, List.of()))
                .toList();
    }

    /** @param operation receives the first mention of each topic, and the number of its mentions */
    static <T, R> CompletableFuture<List<R>> oncePerTopic(
            Collection<T> topics, Function<T, Object> key, BiFunction<T, Integer, CompletableFuture<R>> operation) {
        Map<Object, List<T>> mentions =
                topics.stream().collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()));
        List<Supplier<CompletableFuture<R>>> operations = new ArrayList<>();
        mentions.values().forEach(same -> operations.add(() -> operation.apply(same.getFirst(), same.size())));
        return Chunks.run(operations, ControllerRelay.MAX_IN_FLIGHT);
    }

    private static <T> CompletableFuture<ApiError> ifUnique(int mentions, Futures.Start<T> operation) {
        return mentions == 1
                ? AdminErrors.of(operation)
                : CompletableFuture.completedFuture(new ApiError(
                        Errors.INVALID_REQUEST, "the request names this topic more than once; name it once"));
    }

    private static CompletableFuture<DeleteTopicsResponseData> delete(
            KafkaRequest request, DeleteTopicsRequestData body) {
        List<DeleteTopicState> topics = new ArrayList<>(body.topics());
        body.topicNames().forEach(name -> topics.add(new DeleteTopicState().setName(name)));
        return ControllerRelay.serve(
                request,
                body,
                DeleteTopicsResponseData.class,
                () -> oncePerTopic(topics, topic -> topic, (topic, mentions) -> delete(request, topic, mentions))
                        .thenApply(results -> new DeleteTopicsResponseData()
                                .setResponses(new DeletableTopicResultCollection(results))));
    }

    private static CompletableFuture<DeletableTopicResult> delete(
            KafkaRequest request, DeleteTopicState topic, int mentions) {
        TopicImage known = topic.name() == null
                ? request.cluster().topic(topic.topicId())
                : request.cluster().topic(topic.name());
        return ifUnique(
                        mentions,
                        () -> request.api()
                                .admin()
                                .deleteTopic(request, name(request, topic))
                                .thenApply(_ -> true))
                .thenApply(error -> error.isSuccess() && known != null
                        ? new DeletableTopicResult().setName(known.name()).setTopicId(KafkaCluster.topicId(known))
                        : new DeletableTopicResult()
                                .setName(topic.name())
                                .setTopicId(topic.topicId())
                                .setErrorCode(ofExisting(topic.name(), error))
                                // The message of a request by id could reveal the topic's name.
                                .setErrorMessage(topic.name() == null ? null : error.message()));
    }

    /** In a request about an existing topic, an illegal name is merely unknown. */
    private static short ofExisting(@Nullable String topic, ApiError error) {
        boolean isIllegal = error.is(Errors.INVALID_TOPIC_EXCEPTION) && topic != null && !TopicName.isInternal(topic);
        return (isIllegal ? Errors.UNKNOWN_TOPIC_OR_PARTITION : error.error()).code();
    }

    private static String name(KafkaRequest request, DeleteTopicState topic) {
        if ((topic.name() == null) == topic.topicId().equals(Uuid.ZERO_UUID)) {
            throw Errors.INVALID_REQUEST.exception("specify either the name or the id of a topic");
        }
        if (topic.name() != null) {
            return topic.name();
        }
        TopicImage image = request.cluster().topic(topic.topicId());
        if (image == null) {
            throw Errors.UNKNOWN_TOPIC_ID.exception();
        }
        return image.name();
    }

    private static CompletableFuture<CreatePartitionsResponseData> addPartitions(
            KafkaRequest request, CreatePartitionsRequestData body) {
        return ControllerRelay.serve(
                request,
                body,
                CreatePartitionsResponseData.class,
                () -> oncePerTopic(
                                body.topics(),
                                CreatePartitionsTopic::name,
                                (topic, mentions) -> addPartitions(request, topic, mentions, body.validateOnly()))
                        .thenApply(new CreatePartitionsResponseData()::setResults));
    }

    private static CompletableFuture<CreatePartitionsTopicResult> addPartitions(
            KafkaRequest request, CreatePartitionsTopic topic, int mentions, boolean validateOnly) {
        List<List<Integer>> assignments = List.of();
        if (topic.assignments() != null) {
            // An empty list leaves the first new partition without replicas.
            assignments = topic.assignments().isEmpty()
                    ? List.of(List.of())
                    : topic.assignments().stream()
                            .map(CreatePartitionsAssignment::brokerIds)
                            .toList();
        }
        var command = new ControllerCommand.AddPartitions(topic.name(), topic.count(), validateOnly, assignments);
        return ifUnique(mentions, () -> request.api().admin().addPartitions(request, command, true))
                .thenApply(error -> new CreatePartitionsTopicResult()
                        .setName(topic.name())
                        .setErrorCode(ofExisting(topic.name(), error))
                        .setErrorMessage(error.message()));
    }
}
