package dev.balsa.kafka.admin;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.kafka.protocol.Chunks;
import dev.balsa.kafka.protocol.KafkaRequest;
import dev.balsa.proto.v1.AlterConfigsRequest;
import dev.balsa.proto.v1.OptionChange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Serves AlterConfigs and IncrementalAlterConfigs (KIP-339). */
final class ConfigAlterations {
    private ConfigAlterations() {}

    static CompletableFuture<AlterConfigsResponseData> replace(KafkaRequest request, AlterConfigsRequestData body) {
        List<AlterConfigsResource> resources = new ArrayList<>();
        for (AlterConfigsRequestData.AlterConfigsResource resource : body.resources()) {
            var changes = new AlterConfigsResource()
                    .setResourceType(resource.resourceType())
                    .setResourceName(resource.resourceName());
            resource.configs()
                    .forEach(config -> changes.configs()
                            .add(new AlterableConfig().setName(config.name()).setValue(config.value())));
            resources.add(changes);
        }
        var template = AlterConfigsRequest.newBuilder()
                .setReplace(true)
                .setValidateOnly(body.validateOnly())
                .build();
        return ControllerRelay.serve(
                request,
                body,
                AlterConfigsResponseData.class,
                () -> applyAll(request, resources, template)
                        .thenApply(results -> new AlterConfigsResponseData()
                                .setResponses(results.stream()
                                        .map(ConfigAlterations::toLegacy)
                                        .toList())));
    }

    private static AlterConfigsResponseData.AlterConfigsResourceResponse toLegacy(AlterConfigsResourceResponse result) {
        return new AlterConfigsResponseData.AlterConfigsResourceResponse()
                .setResourceType(result.resourceType())
                .setResourceName(result.resourceName())
                .setErrorCode(result.errorCode())
                .setErrorMessage(result.errorMessage());
    }

    /** This broker changes its own loggers, and the controller everything else. */
    static CompletableFuture<IncrementalAlterConfigsResponseData> alter(
            KafkaRequest request, IncrementalAlterConfigsRequestData body) {
        var template = AlterConfigsRequest.newBuilder()
                .setValidateOnly(body.validateOnly())
                .build();
        var stored = new IncrementalAlterConfigsRequestData().setValidateOnly(body.validateOnly());
        List<AlterConfigsResource> loggers = new ArrayList<>();
        for (AlterConfigsResource resource : body.resources()) {
            (resource.resourceType() == ConfigResource.Type.BROKER_LOGGER.id() ? loggers : stored.resources())
                    .add(resource.duplicate());
        }
        CompletableFuture<IncrementalAlterConfigsResponseData> controller =
                stored.resources().isEmpty()
                        ? CompletableFuture.completedFuture(new IncrementalAlterConfigsResponseData())
                        : ControllerRelay.serve(
                                request,
                                stored,
                                IncrementalAlterConfigsResponseData.class,
                                () -> applyAll(request, stored.resources(), template)
                                        .thenApply(new IncrementalAlterConfigsResponseData()::setResponses));
        return controller.thenCombine(
                applyAll(request, loggers, template),
                (response, local) -> response.setResponses(Stream.concat(response.responses().stream(), local.stream())
                        .toList()));
    }

    private static CompletableFuture<List<AlterConfigsResourceResponse>> applyAll(
            KafkaRequest request, Collection<AlterConfigsResource> resources, AlterConfigsRequest template) {
        Map<String, Long> counts =
                resources.stream().collect(Collectors.groupingBy(ConfigAlterations::key, Collectors.counting()));
        List<Supplier<CompletableFuture<AlterConfigsResourceResponse>>> operations = new ArrayList<>();
        for (AlterConfigsResource resource : resources) {
            operations.add(() -> apply(request, resource, counts.getOrDefault(key(resource), 0L), template));
        }
        return Chunks.run(operations, ControllerRelay.MAX_IN_FLIGHT);
    }

    private static CompletableFuture<AlterConfigsResourceResponse> apply(
            KafkaRequest request, AlterConfigsResource resource, long mentions, AlterConfigsRequest template) {
        CompletableFuture<ApiError> outcome = AdminErrors.of(() -> {
            if (mentions > 1) {
                throw Errors.INVALID_REQUEST.exception("the request repeats a resource; name each one once");
            }
            return request.api().configs().alter(request, toBalsa(resource, template));
        });
        return outcome.thenApply(error -> new AlterConfigsResourceResponse()
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName())
                .setErrorCode(code(resource, error.error()))
                .setErrorMessage(error.message()));
    }

    /** Kafka takes an invalid value of a broker option for an invalid request. */
    private static short code(AlterConfigsResource resource, Errors error) {
        boolean isBroker = resource.resourceType() == ConfigResource.Type.BROKER.id();
        return (isBroker && error == Errors.INVALID_CONFIG ? Errors.INVALID_REQUEST : error).code();
    }

    private static String key(AlterConfigsResource resource) {
        return resource.resourceType() + ":" + resource.resourceName();
    }

    private static AlterConfigsRequest toBalsa(AlterConfigsResource resource, AlterConfigsRequest template) {
        AlterConfigsRequest.Builder changes = template.toBuilder()
                .setType(ConfigHandlers.type(resource.resourceType()))
                .setName(resource.resourceName());
        Set<String> names = new HashSet<>();
        for (AlterableConfig config : resource.configs()) {
            AlterConfigOp.OpType operation = AlterConfigOp.OpType.forId(config.configOperation());
            boolean deletes = operation == AlterConfigOp.OpType.DELETE;
            if (operation == null || !names.add(config.name()) || (config.value() == null && !deletes)) {
                throw Errors.INVALID_REQUEST.exception("name the option " + TopicName.quoted(config.name())
                        + " once, with a known operation and a value");
            }
            // MirrorMaker 2 deletes each option that has its default on the source, which may be another version.
            if (!deletes
                    || resource.resourceType() != ConfigResource.Type.TOPIC.id()
                    || TopicOption.ALL.containsKey(config.name())) {
                changes.addChangesBuilder()
                        .setName(config.name())
                        .setOperation(OptionChange.Operation.valueOf("OPERATION_" + operation))
                        .setValue(Objects.requireNonNullElse(config.value(), ""));
            }
        }
        return changes.build();
    }
}
