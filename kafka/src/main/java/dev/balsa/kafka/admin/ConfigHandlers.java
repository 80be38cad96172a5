package dev.balsa.kafka.admin;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.metadata.TopicOption;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** Describes and changes topic options, and describes the broker options that are their defaults. */
public final class ConfigHandlers {
    /** Kafka's broker options, by the topic option that they are the default of. */
    private static final Map<String, String> BROKER_OPTIONS = Map.of(
            "cleanup.policy", "log.cleanup.policy",
            "max.message.bytes", "message.max.bytes",
            "message.timestamp.type", "log.message.timestamp.type",
            "retention.bytes", "log.retention.bytes",
            "retention.ms", "log.retention.ms",
            "segment.bytes", "log.segment.bytes",
            "segment.ms", "log.roll.ms");

    private ConfigHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(
                                ApiKeys.DESCRIBE_CONFIGS,
                                1,
                                4,
                                DescribeConfigsRequestData.class,
                                ConfigHandlers::describe)
                        .withNote("Topics, and a broker's defaults for them."),
                ApiHandler.of(ApiKeys.ALTER_CONFIGS, 0, 2, AlterConfigsRequestData.class, ConfigHandlers::replace)
                        .withErrors(KafkaErrors::controller)
                        .withNote("Topics only."),
                ApiHandler.of(
                                ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                                0,
                                1,
                                IncrementalAlterConfigsRequestData.class,
                                ConfigHandlers::alter)
                        .withErrors(KafkaErrors::controller)
                        .withNote("Topics only, and no `APPEND` or `SUBTRACT`."));
    }

    /**
     * Reads the controller's metadata, so that a client sees its own changes, or this broker's if there is no
     * controller.
     */
    private static CompletableFuture<DescribeConfigsResponseData> describe(
            KafkaRequest request, DescribeConfigsRequestData body) {
        Futures.Start<DescribeConfigsResponseData> local = () -> Futures.all(body.resources().stream()
                        // Repeating a topic would otherwise multiply the size of the response.
                        .distinct()
                        .map(resource -> describe(request, resource))
                        .toList())
                .thenApply(new DescribeConfigsResponseData()::setResults);
        return body.resources().stream().allMatch(resource -> resource.resourceType() == ConfigResource.Type.TOPIC.id())
                ? ControllerRelay.serve(request, body, DescribeConfigsResponseData.class, local)
                        .exceptionallyCompose(_ -> Futures.attempt(local))
                : Futures.attempt(local);
    }

    private static CompletableFuture<DescribeConfigsResult> describe(
            KafkaRequest request, DescribeConfigsResource resource) {
        var result = new DescribeConfigsResult()
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName());
        List<String> keys = resource.configurationKeys();
        return AdminErrors.of(() -> entries(request, resource)
                        .thenAccept(entries -> entries.stream()
                                .filter(entry -> keys == null || keys.isEmpty() || keys.contains(entry.name()))
                                .forEach(entry -> result.configs()
                                        .add(new DescribeConfigsResourceResult()
                                                .setName(entry.name())
                                                .setValue(entry.value())
                                                .setReadOnly(entry.isReadOnly())
                                                .setConfigSource(entry.source().id())
                                                .setDocumentation(null)))))
                .thenApply(error -> result.setErrorCode(error.error().code()).setErrorMessage(error.message()));
    }

    private static CompletableFuture<List<TopicConfigs.Entry>> entries(
            KafkaRequest request, DescribeConfigsResource resource) throws FailureException {
        AdminApi admin = request.api().admin();
        if (resource.resourceType() != ConfigResource.Type.BROKER.id()) {
            checkIsTopic(resource.resourceType());
            TopicName.check(resource.resourceName());
            return CompletableFuture.completedFuture(
                    TopicConfigs.of(admin, admin.describeConfigs(request, resource.resourceName())));
        }
        List<TopicConfigs.Entry> entries = new ArrayList<>();
        // The empty name stands for the dynamic defaults of all brokers, of which there are none.
        if (!resource.resourceName().isEmpty()) {
            admin.topicDefaults(request).forEach((option, value) -> {
                String name = BROKER_OPTIONS.get(option);
                if (name != null) {
                    entries.add(new TopicConfigs.Entry(name, value, ConfigSource.DEFAULT_CONFIG, true));
                }
            });
        }
        return CompletableFuture.completedFuture(entries);
    }

    private static void checkIsTopic(byte resourceType) {
        if (resourceType != ConfigResource.Type.TOPIC.id()) {
            throw new InvalidRequestException(
                    "only topics have dynamic options; set broker options in the configuration file");
        }
    }

    private static CompletableFuture<AlterConfigsResponseData> replace(
            KafkaRequest request, AlterConfigsRequestData body) {
        return ControllerRelay.serve(
                request,
                body,
                AlterConfigsResponseData.class,
                () -> Futures.all(body.resources().stream()
                                .map(resource -> AdminErrors.of(() -> replace(request, resource, body.validateOnly()))
                                        .thenApply(error -> new AlterConfigsResponseData.AlterConfigsResourceResponse()
                                                .setResourceType(resource.resourceType())
                                                .setResourceName(resource.resourceName())
                                                .setErrorCode(error.error().code())
                                                .setErrorMessage(error.message())))
                                .toList())
                        .thenApply(new AlterConfigsResponseData()::setResponses));
    }

    private static CompletableFuture<TopicImage> replace(
            KafkaRequest request, AlterConfigsRequestData.AlterConfigsResource resource, boolean validateOnly) {
        checkIsTopic(resource.resourceType());
        Map<String, String> set = new HashMap<>();
        resource.configs().stream()
                .filter(config -> config.value() != null)
                .forEach(config -> TopicConfigs.put(set, config.name(), config.value()));
        List<String> reset =
                TopicOption.keys().stream().filter(key -> !set.containsKey(key)).toList();
        return request.api()
                .admin()
                .alterTopic(
                        request, new ControllerCommand.AlterTopic(resource.resourceName(), set, reset, validateOnly));
    }

    private static CompletableFuture<IncrementalAlterConfigsResponseData> alter(
            KafkaRequest request, IncrementalAlterConfigsRequestData body) {
        return ControllerRelay.serve(
                request,
                body,
                IncrementalAlterConfigsResponseData.class,
                () -> Futures.all(body.resources().stream()
                                .map(resource -> AdminErrors.of(() -> alter(request, resource, body.validateOnly()))
                                        .thenApply(error ->
                                                new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                                                        .setResourceType(resource.resourceType())
                                                        .setResourceName(resource.resourceName())
                                                        .setErrorCode(
                                                                error.error().code())
                                                        .setErrorMessage(error.message())))
                                .toList())
                        .thenApply(new IncrementalAlterConfigsResponseData()::setResponses));
    }

    private static CompletableFuture<TopicImage> alter(
            KafkaRequest request,
            IncrementalAlterConfigsRequestData.AlterConfigsResource resource,
            boolean validateOnly) {
        checkIsTopic(resource.resourceType());
        Map<String, String> set = new HashMap<>();
        List<String> reset = new ArrayList<>();
        for (IncrementalAlterConfigsRequestData.AlterableConfig config : resource.configs()) {
            AlterConfigOp.OpType operation = AlterConfigOp.OpType.forId(config.configOperation());
            if (operation == AlterConfigOp.OpType.SET) {
                TopicConfigs.put(set, config.name(), config.value());
            } else if (operation != AlterConfigOp.OpType.DELETE) {
                throw Errors.INVALID_CONFIG.exception("cannot append to or subtract from "
                        + TopicName.quoted(config.name()) + "; set the whole value");
            } else if (TopicOption.of(config.name()).isPresent()) {
                // MirrorMaker 2 deletes each of Kafka's options that has its default value on the source.
                reset.add(config.name());
            }
        }
        return request.api()
                .admin()
                .alterTopic(
                        request, new ControllerCommand.AlterTopic(resource.resourceName(), set, reset, validateOnly));
    }
}
