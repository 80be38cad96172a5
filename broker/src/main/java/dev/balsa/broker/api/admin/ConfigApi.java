package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.DeclaredOption.Trait;
import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.config.OptionCatalog;
import dev.balsa.broker.controller.ConfigChange;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.coordinator.group.decide.GroupName;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.DeadLetterOwner;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PromotionFence;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.ShareOptions;
import dev.balsa.broker.metadata.TopicDefaultsCache;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.AlterConfigsRequest;
import dev.balsa.proto.v1.AlterConfigsResponse;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.DescribeConfigsRequest;
import dev.balsa.proto.v1.DescribeConfigsResponse;
import dev.balsa.proto.v1.ListConfigResourcesRequest;
import dev.balsa.proto.v1.ListConfigResourcesResponse;
import dev.balsa.proto.v1.OptionChange;
import dev.balsa.proto.v1.OptionEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** The options of topics, groups, brokers and loggers; see {@code config.proto}. Thread-safe and non-blocking. */
public final class ConfigApi {
    private static final int MAX_PAGE_SIZE = 10_000;

    private final ControllerRouter controller;
    private final MetadataSource metadata;
    private final MetadataPropagation propagation;
    private final TopicDefaultsCache topicDefaults;
    private final BrokerConfig config;
    private final OptionCatalog catalog;
    private final int brokerId;
    private final AccessControl accessControl;
    private final OptionDescriptions descriptions;

    public ConfigApi(
            ControllerRouter controller,
            MetadataSource metadata,
            MetadataPropagation propagation,
            TopicDefaultsCache topicDefaults,
            BrokerConfig config,
            int brokerId,
            AccessControl accessControl) {
        this.controller = controller;
        this.metadata = metadata;
        this.propagation = propagation;
        this.topicDefaults = topicDefaults;
        this.config = config;
        this.catalog = config.catalog();
        this.brokerId = brokerId;
        this.accessControl = accessControl;
        this.descriptions = new OptionDescriptions(config, brokerId);
    }

    public DescribeConfigsResponse describe(RequestContext context, DescribeConfigsRequest request)
            throws FailureException {
        String name = request.getName();
        accessControl.of(context).require(AclOperation.DESCRIBE_CONFIGS, resource(request.getType(), name));
        MetadataImage image = metadata.image();
        List<OptionEntry> options;
        if (request.getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER_LOGGER) {
            requireSelf(name);
            options = LoggerLevels.describe();
        } else {
            options = describe(image, scope(request.getType(), name));
        }
        return DescribeConfigsResponse.newBuilder().addAllOptions(options).build();
    }

    private List<OptionEntry> describe(MetadataImage image, ConfigScope scope) throws FailureException {
        if (scope.equals(ConfigScope.CLUSTER)) {
            return descriptions.cluster(image);
        }
        return switch (scope.type()) {
            case GROUP -> descriptions.group(image, scope);
            case BROKER -> {
                requireSelf(scope.name());
                yield descriptions.broker(image);
            }
            case TOPIC -> {
                TopicName.check(scope.name());
                TopicImage topic = image.topic(scope.name());
                if (topic == null) {
                    throw Failures.unknownTopic(scope.name()).toException();
                }
                yield describe(topic);
            }
        };
    }

    /** Describes a topic that the caller has just created or validated. */
    public List<OptionEntry> describe(TopicImage topic) {
        return descriptions.topic(topic, topicDefaults.of(metadata.image()));
    }

    public CompletableFuture<AlterConfigsResponse> alter(RequestContext context, AlterConfigsRequest request) {
        return accessControl.audited(
                context,
                "AlterConfigs",
                AclOperation.ALTER_CONFIGS,
                resource(request.getType(), request.getName()),
                () -> apply(context, request).thenApply(_ -> AlterConfigsResponse.getDefaultInstance()));
    }

    private CompletableFuture<?> apply(RequestContext context, AlterConfigsRequest request) throws FailureException {
        List<ConfigChange> changes = new ArrayList<>();
        for (OptionChange change : request.getChangesList()) {
            changes.add(change(change));
        }
        if (request.getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER_LOGGER && !request.getReplace()) {
            requireSelf(request.getName());
            LoggerLevels.alter(changes, request.getValidateOnly());
            return CompletableFuture.completedFuture(changes);
        }
        ConfigScope scope = scope(request.getType(), request.getName());
        for (ConfigChange change : changes) {
            check(scope, change);
        }
        Access access = accessControl.of(context);
        if (scope.type() == ConfigScope.Type.GROUP) {
            authorizeDeadLetters(access, scope.name(), changes);
        }
        var command = new ControllerCommand.Conditional(
                image -> {
                    PromotionFence.check(image, request.getPromotionsToken());
                    if (scope.equals(ConfigScope.CLUSTER)
                            && changesBackups(image.configs(scope), changes, request.getReplace())) {
                        access.require(AclOperation.ALTER, Resource.CLUSTER);
                    }
                },
                new ControllerCommand.AlterConfigs(
                        scope,
                        changes,
                        request.getReplace(),
                        request.getValidateOnly(),
                        request.getPromotionsToken().isEmpty()
                                ? new DeadLetterOwner(context.principal().name(), context.clientHost())
                                : DeadLetterOwner.UNKNOWN));
        return controller
                .submit(context, command, context.timeoutNanos())
                .thenCompose(_ -> propagation.await(context.timeoutNanos()));
    }

    /** Denies what is known now. Queues and ACLs change, so the brokers check again whenever they write. */
    private void authorizeDeadLetters(Access access, String group, List<ConfigChange> changes) throws FailureException {
        MetadataImage image = metadata.image();
        for (ConfigChange change : changes) {
            if (change.name().equals(GroupOptions.DEAD_LETTER_TOPIC.name())
                    && change.operation() == ConfigChange.Operation.SET
                    && !change.value().isBlank()) {
                String target = change.value().strip();
                access.require(AclOperation.WRITE, Resource.topic(target));
                requireSources(access, image, group, target);
            }
        }
        // Short locks and a low delivery limit would send all records to where the caller can read them.
        String current = ShareOptions.get(image, group, GroupOptions.DEAD_LETTER_TOPIC);
        if (!current.isEmpty() && access.isGranted(AclOperation.READ, Resource.topic(current))) {
            requireSources(access, image, group, current);
        }
    }

    private static void requireSources(Access access, MetadataImage image, String group, String deadLetterTopic)
            throws FailureException {
        for (QueueImage queue : image.queues().ofGroup(group)) {
            String source = image.topicOf(queue).name();
            Failure denial = source.equals(deadLetterTopic)
                    ? null
                    : access.denialOfUnnamed(
                            AclOperation.READ, Resource.topic(source), "a topic of the group's queues");
            if (denial != null) {
                throw denial.toException();
            }
        }
    }

    /** Kafka's AlterConfigs replaces all options, so a tool has to repeat the values that it does not change. */
    private boolean changesBackups(Map<String, String> current, List<ConfigChange> changes, boolean replaces) {
        Map<String, String> after = new HashMap<>(replaces ? Map.of() : current);
        changes.forEach(change -> after.compute(
                change.name(), (_, _) -> change.operation() == ConfigChange.Operation.DELETE ? null : change.value()));
        return catalog.names(Trait.GUARDS_BACKUPS).stream()
                .anyMatch(name -> !Objects.equals(current.get(name), after.get(name)));
    }

    /** Checks a change against the configuration file. The controller validates the rest. */
    private void check(ConfigScope scope, ConfigChange change) throws FailureException {
        String name = change.name();
        if (scope.type() == ConfigScope.Type.BROKER) {
            if (catalog.broker().containsKey(name) && !catalog.dynamic().containsKey(name)) {
                throw FailureException.invalid(
                        name + " cannot be changed at run time; " + OptionCatalog.remedyFor(name));
            }
            ConfigKey<?> option = catalog.dynamic().get(name);
            if (option != null
                    && option.hasEffect()
                    && (name.startsWith(GroupOptions.BROKER_PREFIX)
                            || catalog.names(Trait.GUARDS_BACKUPS).contains(name))
                    && !scope.equals(ConfigScope.CLUSTER)) {
                throw FailureException.invalid(name + " cannot differ between brokers; set it for all brokers");
            }
        }
        ConfigKey<?> session = GroupOptions.SESSION_TIMEOUT_MS;
        int minMs = config.get(BrokerKeys.GROUP_MIN_SESSION_TIMEOUT_MS);
        int maxMs = config.get(BrokerKeys.GROUP_MAX_SESSION_TIMEOUT_MS);
        if (change.operation() == ConfigChange.Operation.SET
                && List.of(session.name(), GroupOptions.BROKER_PREFIX + session.name())
                        .contains(name)
                && session.type()
                        .canonical(change.value())
                        .map(Integer::parseInt)
                        .filter(ms -> ms < minMs || ms > maxMs)
                        .isPresent()) {
            throw new FailureException(
                    ErrorReason.INVALID_CONFIG,
                    name + " must be " + minMs + " to " + maxMs
                            + "; for other values, change group.min.session.timeout.ms or group.max.session.timeout.ms");
        }
    }

    public ListConfigResourcesResponse list(RequestContext context, ListConfigResourcesRequest request)
            throws FailureException {
        List<String> names = names(context, request.getType()).stream()
                .filter(name -> name.compareTo(request.getPageToken()) > 0)
                .sorted()
                .limit(MAX_PAGE_SIZE)
                .toList();
        return ListConfigResourcesResponse.newBuilder()
                .addAllNames(names)
                .setNextPageToken(names.size() == MAX_PAGE_SIZE ? names.getLast() : "")
                .build();
    }

    /** Like {@link #list}, without pages. */
    public List<String> names(RequestContext context, ConfigResourceType type) throws FailureException {
        accessControl.of(context).require(AclOperation.DESCRIBE_CONFIGS, Resource.CLUSTER);
        MetadataImage image = metadata.image();
        return switch (type) {
            case CONFIG_RESOURCE_TYPE_TOPIC ->
                image.topics().keySet().stream()
                        .filter(name -> !TopicName.isInternal(name))
                        .toList();
            case CONFIG_RESOURCE_TYPE_GROUP -> image.configuredGroups();
            case CONFIG_RESOURCE_TYPE_BROKER, CONFIG_RESOURCE_TYPE_BROKER_LOGGER ->
                image.brokers().values().stream()
                        .filter(broker -> !broker.controllerOnly())
                        .map(broker -> Integer.toString(broker.id()))
                        .toList();
            case CONFIG_RESOURCE_TYPE_UNSPECIFIED, UNRECOGNIZED -> throw unsupportedType();
        };
    }

    private void requireSelf(String name) throws FailureException {
        if (!name.equals(Integer.toString(brokerId))) {
            throw FailureException.invalid("this is broker " + brokerId + ", not " + TopicName.quoted(name)
                    + "; check the id, and send the request to that broker");
        }
    }

    private static Resource resource(ConfigResourceType type, String name) {
        return switch (type) {
            case CONFIG_RESOURCE_TYPE_TOPIC -> Resource.topic(name);
            case CONFIG_RESOURCE_TYPE_GROUP -> Resource.group(name);
            default -> Resource.CLUSTER;
        };
    }

    private static ConfigScope scope(ConfigResourceType type, String name) throws FailureException {
        return switch (type) {
            case CONFIG_RESOURCE_TYPE_TOPIC -> ConfigScope.topic(name);
            case CONFIG_RESOURCE_TYPE_BROKER -> new ConfigScope(ConfigScope.Type.BROKER, name);
            case CONFIG_RESOURCE_TYPE_GROUP -> {
                if (name.isEmpty()) {
                    throw FailureException.invalid(
                            "the group name is empty; the defaults of groups are broker options");
                }
                GroupName.check(name);
                yield ConfigScope.group(name);
            }
            default -> throw unsupportedType();
        };
    }

    private static FailureException unsupportedType() {
        return FailureException.invalid(
                "this request does not support the resource type; name a topic, a group or a broker");
    }

    private static ConfigChange change(OptionChange change) throws FailureException {
        if (change.getValue().length() > Short.MAX_VALUE) {
            throw new FailureException(
                    ErrorReason.INVALID_CONFIG,
                    "the value of " + TopicName.quoted(change.getName()) + " is too long; use at most "
                            + Short.MAX_VALUE + " characters");
        }
        ConfigChange.Operation operation = switch (change.getOperation()) {
            case OPERATION_UNSPECIFIED, OPERATION_SET -> ConfigChange.Operation.SET;
            case OPERATION_DELETE -> ConfigChange.Operation.DELETE;
            case OPERATION_APPEND -> ConfigChange.Operation.APPEND;
            case OPERATION_SUBTRACT -> ConfigChange.Operation.SUBTRACT;
            case UNRECOGNIZED ->
                throw FailureException.invalid(
                        "unknown operation " + change.getOperationValue() + "; set, delete, append or subtract");
        };
        return new ConfigChange(change.getName(), operation, change.getValue());
    }
}
