package dev.balsa.kafka.admin;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaCluster;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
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
import org.jspecify.annotations.Nullable;

/** Creates and deletes topics, and adds partitions. */
public final class TopicHandlers {
    private static final int DEFAULT = -1;
    private static final String NO_ASSIGNMENTS = "No manual replica assignments.";

    private TopicHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(ApiKeys.CREATE_TOPICS, 2, 7, CreateTopicsRequestData.class, TopicHandlers::create)
                        .withErrors(KafkaErrors::controller)
                        .withNote(NO_ASSIGNMENTS),
                ApiHandler.of(ApiKeys.DELETE_TOPICS, 1, 6, DeleteTopicsRequestData.class, TopicHandlers::delete)
                        .withErrors(KafkaErrors::controller),
                ApiHandler.of(
                                ApiKeys.CREATE_PARTITIONS,
                                0,
                                3,
                                CreatePartitionsRequestData.class,
                                TopicHandlers::addPartitions)
                        .withErrors(KafkaErrors::controller)
                        .withNote(NO_ASSIGNMENTS));
    }

    private static CompletableFuture<CreateTopicsResponseData> create(
            KafkaRequest request, CreateTopicsRequestData body) {
        return ControllerRelay.serve(
                        request,
                        body,
                        CreateTopicsResponseData.class,
                        () -> Futures.all(body.topics().stream()
                                        .map(topic -> create(request, topic, body.validateOnly()))
                                        .toList())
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
            KafkaRequest request, CreatableTopic topic, boolean validateOnly) {
        var result = new CreatableTopicResult().setName(topic.name());
        AdminApi admin = request.api().admin();
        return AdminErrors.of(() -> admin.createTopic(request, command(topic, validateOnly), true)
                        .thenAccept(created -> {
                            TopicImage image = created.topic();
                            result.setTopicId(validateOnly ? Uuid.ZERO_UUID : KafkaCluster.topicId(image))
                                    .setNumPartitions(image.partitions().size())
                                    .setReplicationFactor((short) image.replicationFactor());
                            for (TopicConfigs.Entry entry : TopicConfigs.of(admin, image)) {
                                result.configs()
                                        .add(new CreatableTopicConfigs()
                                                .setName(entry.name())
                                                .setValue(entry.value())
                                                .setReadOnly(entry.isReadOnly())
                                                .setConfigSource(entry.source().id()));
                            }
                        }))
                .thenApply(error -> result.setErrorCode(error.error().code()).setErrorMessage(error.message()));
    }

    private static ControllerCommand.CreateTopic command(CreatableTopic topic, boolean validateOnly) {
        checkNoAssignments(topic.assignments());
        if (topic.numPartitions() < 1 && topic.numPartitions() != DEFAULT) {
            throw Errors.INVALID_PARTITIONS.exception("a topic needs at least 1 partition; use -1 for the default");
        }
        if (topic.replicationFactor() < 1 && topic.replicationFactor() != DEFAULT) {
            throw Errors.INVALID_REPLICATION_FACTOR.exception(
                    "a topic needs at least 1 replica; use -1 for the default");
        }
        Map<String, String> configs = new HashMap<>();
        topic.configs().forEach(config -> TopicConfigs.put(configs, config.name(), config.value()));
        return new ControllerCommand.CreateTopic(
                topic.name(),
                Math.max(0, topic.numPartitions()),
                Math.max(0, topic.replicationFactor()),
                configs,
                validateOnly);
    }

    private static void checkNoAssignments(@Nullable Collection<?> assignments) {
        if (assignments != null && !assignments.isEmpty()) {
            throw Errors.INVALID_REPLICA_ASSIGNMENT.exception(
                    "the controller places new replicas; omit the assignment, and move them with `balsa partition reassign`");
        }
    }

    private static CompletableFuture<DeleteTopicsResponseData> delete(
            KafkaRequest request, DeleteTopicsRequestData body) {
        List<DeleteTopicState> topics = new ArrayList<>(body.topics());
        body.topicNames().forEach(name -> topics.add(new DeleteTopicState().setName(name)));
        return ControllerRelay.serve(
                request,
                body,
                DeleteTopicsResponseData.class,
                () -> Futures.all(topics.stream()
                                .map(topic -> delete(request, topic))
                                .toList())
                        .thenApply(results -> new DeleteTopicsResponseData()
                                .setResponses(new DeletableTopicResultCollection(results))));
    }

    private static CompletableFuture<DeletableTopicResult> delete(KafkaRequest request, DeleteTopicState topic) {
        return AdminErrors.of(() -> request.api()
                        .admin()
                        .deleteTopic(request, name(request, topic))
                        .thenApply(_ -> true))
                .thenApply(error -> new DeletableTopicResult()
                        .setName(topic.name())
                        .setTopicId(topic.topicId())
                        .setErrorCode(error.error().code())
                        // The message of a request by id could reveal the topic's name.
                        .setErrorMessage(topic.name() == null ? null : error.message()));
    }

    private static String name(KafkaRequest request, DeleteTopicState topic) {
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
                () -> Futures.all(body.topics().stream()
                                .map(topic -> AdminErrors.of(() -> addPartitions(request, topic, body.validateOnly()))
                                        .thenApply(error -> new CreatePartitionsTopicResult()
                                                .setName(topic.name())
                                                .setErrorCode(error.error().code())
                                                .setErrorMessage(error.message())))
                                .toList())
                        .thenApply(new CreatePartitionsResponseData()::setResults));
    }

    private static CompletableFuture<TopicImage> addPartitions(
            KafkaRequest request, CreatePartitionsTopic topic, boolean validateOnly) throws FailureException {
        checkNoAssignments(topic.assignments());
        AdminApi admin = request.api().admin();
        if (!validateOnly) {
            return admin.addPartitions(request, new ControllerCommand.AddPartitions(topic.name(), topic.count()), true);
        }
        TopicName.checkForUsers(topic.name());
        request.api().access().of(request).require(AclOperation.ALTER, Resource.topic(topic.name()));
        return admin.describeTopic(request, topic.name(), false).thenApply(image -> {
            if (topic.count() <= image.partitions().size()) {
                throw Errors.INVALID_PARTITIONS.exception(
                        "the topic has " + image.partitions().size() + " partitions; specify a larger total");
            }
            return image;
        });
    }
}
