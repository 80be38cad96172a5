package dev.balsa.kafka.admin;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.common.record.DeadLetterOrigin;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.DescribeConfigsRequest;
import dev.balsa.proto.v1.OptionEntry;
import dev.balsa.proto.v1.OptionSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/** Lists and describes the options of topics, groups, brokers and loggers. */
public final class ConfigHandlers {
    /** Bounds the heap for one response. A topic has 37 options. */
    private static final int MAX_RESPONSE_CHARS = 24 << 20;

    private static final int REFERENCE_BYTES = 8;
    private static final int OPTION_BYTES = 512;

    private static final List<ConfigResource.Type> TYPES = List.of(
            ConfigResource.Type.GROUP,
            ConfigResource.Type.BROKER_LOGGER,
            ConfigResource.Type.BROKER,
            ConfigResource.Type.TOPIC);

    private final KafkaRequest request;
    private final DescribeConfigsRequestData body;

    /** Most options of most topics are equal, so the response shares them. */
    private final Map<OptionEntry, DescribeConfigsResourceResult> converted = new HashMap<>();

    private long responseChars;

    private ConfigHandlers(KafkaRequest request, DescribeConfigsRequestData body) {
        this.request = request;
        this.body = body;
    }

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(
                                ApiKeys.DESCRIBE_CONFIGS,
                                1,
                                4,
                                DescribeConfigsRequestData.class,
                                ConfigHandlers::describe)
                        .withNote("Topics, groups, brokers and loggers; no client metrics."),
                ApiHandler.of(ApiKeys.ALTER_CONFIGS, 0, 2, AlterConfigsRequestData.class, ConfigAlterations::replace)
                        .withErrors(KafkaErrors::controller),
                ApiHandler.of(
                                ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                                0,
                                1,
                                IncrementalAlterConfigsRequestData.class,
                                ConfigAlterations::alter)
                        .withErrors(KafkaErrors::controller),
                ApiHandler.of(
                        ApiKeys.LIST_CONFIG_RESOURCES,
                        0,
                        1,
                        ListConfigResourcesRequestData.class,
                        ConfigHandlers::list));
    }

    /** Reads this broker's metadata. Clients see their own changes, because those wait for the live brokers. */
    private static CompletableFuture<DescribeConfigsResponseData> describe(
            KafkaRequest request, DescribeConfigsRequestData body) {
        Futures.Start<DescribeConfigsResponseData> local = () -> Futures.all(body.resources().stream()
                        .distinct()
                        .map(new ConfigHandlers(request, body)::describeResource)
                        .toList())
                .thenApply(new DescribeConfigsResponseData()::setResults);
        // Only the controller knows whether a topic was just created through another broker.
        boolean needsController = body.resources().stream()
                .allMatch(resource -> resource.resourceType() == ConfigResource.Type.TOPIC.id());
        return Futures.attempt(local)
                .thenCompose(response -> needsController
                                && response.results().stream()
                                        .anyMatch(result ->
                                                result.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code())
                        ? ControllerRelay.serve(request, body, DescribeConfigsResponseData.class, local)
                                .exceptionally(_ -> response)
                        : CompletableFuture.completedFuture(response));
    }

    private CompletableFuture<DescribeConfigsResult> describeResource(DescribeConfigsResource resource) {
        var result = new DescribeConfigsResult()
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName());
        return AdminErrors.of(() -> CompletableFuture.completedFuture(result.setConfigs(options(resource))))
                .thenApply(error -> result.setErrorCode(error.error().code()).setErrorMessage(error.message()));
    }

    private List<DescribeConfigsResourceResult> options(DescribeConfigsResource resource) throws FailureException {
        if (responseChars > MAX_RESPONSE_CHARS) {
            throw Errors.INVALID_REQUEST.exception("the response is too large; describe fewer resources at a time");
        }
        Set<String> keys = new HashSet<>(Objects.requireNonNullElse(resource.configurationKeys(), List.of()));
        var wanted = DescribeConfigsRequest.newBuilder()
                .setType(type(resource.resourceType()))
                .setName(resource.resourceName())
                .build();
        List<DescribeConfigsResourceResult> options = new ArrayList<>();
        int convertedBefore = converted.size();
        for (OptionEntry entry :
                request.api().configs().describe(request, wanted).getOptionsList()) {
            // Options that the keys exclude count too, since they took as long to describe.
            responseChars += (entry.getName().length() + entry.getValue().length())
                            * (body.includeSynonyms() ? 1L + entry.getSynonymsCount() : 1)
                    + (body.includeDocumentation() ? entry.getDocumentation().length() : 0);
            if (keys.isEmpty() || keys.contains(entry.getName())) {
                options.add(converted.computeIfAbsent(entry, this::toKafka));
            }
        }
        // Tools that copy all options of a topic would fail on one that cannot be set, so only a mirror sees it.
        if (resource.resourceType() == ConfigResource.Type.TOPIC.id()
                && keys.isEmpty()
                && request.clientId().equals(DeadLetterOrigin.MIRROR_CLIENT_ID)) {
            options.add(converted.computeIfAbsent(originId(resource.resourceName()), this::toKafka));
        }
        request.memory()
                .reserveListing((long) REFERENCE_BYTES * options.size()
                        + (long) OPTION_BYTES * (converted.size() - convertedBefore));
        return options;
    }

    private OptionEntry originId(String name) throws FailureException {
        TopicImage topic = request.cluster().topic(name);
        if (topic == null) {
            throw Failures.unknownTopic(name).toException();
        }
        return OptionEntry.newBuilder()
                .setName(DeadLetterOrigin.ID_OPTION)
                .setValue(topic.originId().toString())
                .setType(ConfigType.STRING.name())
                .setSource(OptionSource.OPTION_SOURCE_DEFAULT)
                .setReadOnly(true)
                .build();
    }

    private DescribeConfigsResourceResult toKafka(OptionEntry entry) {
        ConfigType type = ConfigType.valueOf(entry.getType());
        var option = new DescribeConfigsResourceResult()
                .setName(entry.getName())
                .setValue(entry.hasValue() ? entry.getValue() : null)
                .setReadOnly(entry.getReadOnly())
                .setConfigSource(source(entry.getSource()))
                .setIsSensitive(type == ConfigType.PASSWORD)
                .setConfigType(type.id())
                .setDocumentation(body.includeDocumentation() ? entry.getDocumentation() : null);
        if (body.includeSynonyms()) {
            for (OptionEntry.Synonym synonym : entry.getSynonymsList()) {
                option.synonyms()
                        .add(new DescribeConfigsSynonym()
                                .setName(synonym.getName())
                                .setValue(synonym.getValue())
                                .setSource(source(synonym.getSource())));
            }
        }
        return option;
    }

    private static CompletableFuture<ListConfigResourcesResponseData> list(
            KafkaRequest request, ListConfigResourcesRequestData body) throws FailureException {
        var response = new ListConfigResourcesResponseData();
        for (ConfigResource.Type type : TYPES) {
            List<String> names = request.api().configs().names(request, type(type.id()));
            // Version 0 lists only subscriptions to client metrics (KIP-1142).
            if (request.version() > 0
                    && (body.resourceTypes().isEmpty() || body.resourceTypes().contains(type.id()))) {
                names.forEach(name -> response.configResources()
                        .add(new ListConfigResourcesResponseData.ConfigResource()
                                .setResourceType(type.id())
                                .setResourceName(name)));
            }
        }
        boolean hasUnknownType = body.resourceTypes().stream()
                .anyMatch(id -> ConfigResource.Type.forId(id) == ConfigResource.Type.UNKNOWN);
        return CompletableFuture.completedFuture(
                hasUnknownType
                        ? new ListConfigResourcesResponseData().setErrorCode(Errors.UNSUPPORTED_VERSION.code())
                        : response);
    }

    static ConfigResourceType type(byte id) {
        ConfigResource.Type type = ConfigResource.Type.forId(id);
        return TYPES.contains(type)
                ? ConfigResourceType.valueOf("CONFIG_RESOURCE_TYPE_" + type)
                : ConfigResourceType.CONFIG_RESOURCE_TYPE_UNSPECIFIED;
    }

    static byte source(OptionSource source) {
        ConfigSource kafka = switch (source) {
            case OPTION_SOURCE_TOPIC -> ConfigSource.TOPIC_CONFIG;
            case OPTION_SOURCE_GROUP -> ConfigSource.GROUP_CONFIG;
            case OPTION_SOURCE_LOGGER -> ConfigSource.DYNAMIC_BROKER_LOGGER_CONFIG;
            case OPTION_SOURCE_BROKER -> ConfigSource.DYNAMIC_BROKER_CONFIG;
            case OPTION_SOURCE_CLUSTER -> ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG;
            case OPTION_SOURCE_FILE -> ConfigSource.STATIC_BROKER_CONFIG;
            case OPTION_SOURCE_DEFAULT -> ConfigSource.DEFAULT_CONFIG;
            case OPTION_SOURCE_UNSPECIFIED, UNRECOGNIZED -> ConfigSource.UNKNOWN;
        };
        return kafka.id();
    }
}
