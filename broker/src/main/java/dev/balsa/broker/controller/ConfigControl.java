package dev.balsa.broker.controller;

import dev.balsa.broker.config.DeclaredOption.Trait;
import dev.balsa.broker.config.OptionCatalog;
import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.config.Suggestion;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Validates changes of topic, broker and group options, and turns them into metadata records. */
final class ConfigControl {
    /** Every node holds their options in its heap. */
    static final int MAX_GROUPS = 5_000;

    /** Longer names are not typos, and their edit distance is expensive to compute. */
    private static final int MAX_SUGGESTED_LENGTH = 64;

    private static final int CHARS_PER_PARTITION = 120;

    private ConfigControl() {}

    static CommandDecision decide(MetadataImage image, OptionCatalog catalog, ControllerCommand.AlterConfigs request)
            throws FailureException {
        ConfigScope scope = request.scope();
        TopicImage topic =
                scope.type() == ConfigScope.Type.TOPIC ? CommandEvaluator.requireUserTopic(image, scope.name()) : null;
        Map<String, String> before = topic == null ? image.configs(scope) : topic.configs();
        Map<String, ConfigKey<?>> options = switch (scope.type()) {
            case TOPIC -> TopicOption.ALL;
            case BROKER -> catalog.dynamic();
            case GROUP -> catalog.group();
        };
        SortedMap<String, String> after =
                apply(image, scope, options, request.replaces() ? Map.of() : before, request.changes());
        return topic == null
                ? ofGroupOrBrokers(image, catalog, request, after)
                : ofTopic(image, topic, after, request.validateOnly());
    }

    private static CommandDecision ofGroupOrBrokers(
            MetadataImage image,
            OptionCatalog catalog,
            ControllerCommand.AlterConfigs request,
            SortedMap<String, String> after)
            throws FailureException {
        ConfigScope scope = request.scope();
        Map<String, String> before = image.configs(scope);
        List<MetadataRecord> records = new ArrayList<>();
        if (scope.type() == ConfigScope.Type.GROUP) {
            DeadLetterTopics.updateOwner(request, catalog.names(Trait.FAILS_RECORDS), after);
            records.addAll(DeadLetterTopics.choose(image, scope.name(), after));
        }
        if (before.isEmpty() && !after.isEmpty()) {
            checkNewScope(image, scope);
        }
        records.add(MetadataRecords.configsChanged(scope, after));
        return new CommandDecision(
                request.validateOnly() || after.equals(before) ? List.of() : records,
                new CommandResult.ClusterChanged());
    }

    private static CommandDecision ofTopic(
            MetadataImage image, TopicImage topic, SortedMap<String, String> requested, boolean validateOnly)
            throws FailureException {
        Map<String, String> before = topic.configs();
        SortedMap<String, String> after = DeadLetterTopics.protect(image, topic.name(), requested);
        boolean writes = !validateOnly && !after.equals(before);
        checkLags(before, after);
        checkLengths(after, topic.partitions().size());
        String minInSync = TopicOption.MIN_INSYNC_REPLICAS.key();
        if (!Objects.equals(before.get(minInSync), after.get(minInSync))) {
            checkMinInSync(after, topic.replicationFactor());
            // A reassignment may have changed the size of a partition, and may yet be cancelled.
            for (PartitionImage partition : topic.partitions()) {
                checkMinInSync(after, partition.replicas().size());
                checkMinInSync(after, partition.brokers().size());
            }
        }
        return new CommandDecision(
                writes ? List.of(MetadataRecords.topicConfigured(topic.id(), after)) : List.of(),
                new CommandResult.TopicChanged(topic.withConfigs(after), List.of()));
    }

    /** Validates the options of a new topic, and returns them in canonical form. */
    static SortedMap<String, String> ofNewTopic(MetadataImage image, String name, Map<String, String> configs)
            throws FailureException {
        SortedMap<String, String> checked =
                apply(image, ConfigScope.topic(name), TopicOption.ALL, Map.of(), ConfigChange.of(configs, List.of()));
        checkLags(Map.of(), checked);
        return DeadLetterTopics.protect(image, name, checked);
    }

    /** Likewise. The original's defaults become options of the topic, and may conflict with its own. */
    static SortedMap<String, String> ofRestoredTopic(
            MetadataImage image, String name, Map<String, String> original, Map<String, String> overrides)
            throws FailureException {
        ConfigScope scope = ConfigScope.topic(name);
        SortedMap<String, String> before =
                apply(image, scope, TopicOption.ALL, Map.of(), ConfigChange.of(original, List.of()));
        SortedMap<String, String> after =
                apply(image, scope, TopicOption.ALL, before, ConfigChange.of(overrides, List.of()));
        checkLags(before, after);
        return DeadLetterTopics.protect(image, name, after);
    }

    /** Ties the heap for the lists of throttled replicas to the number of partitions, which has a budget. */
    static void checkLengths(Map<String, String> configs, int partitions) throws FailureException {
        int maxChars = CHARS_PER_PARTITION * (partitions + 2);
        for (Map.Entry<String, String> option : configs.entrySet()) {
            if (option.getValue().length() > maxChars) {
                throw invalid(option.getKey() + " may have " + maxChars
                        + " characters for this topic; list only its replicas, or use *");
            }
        }
    }

    /** As in Kafka, a value above the replication factor means all replicas. */
    static void checkMinInSync(Map<String, String> configs, int replicas) throws FailureException {
        int wanted = Integer.parseInt(configs.getOrDefault(TopicOption.MIN_INSYNC_REPLICAS.key(), "1"));
        int majority = replicas / 2 + 1;
        if (Math.min(wanted, replicas) > majority) {
            throw invalid("min.insync.replicas=" + wanted
                    + " cannot be guaranteed, because acks=all waits for a majority, which is " + majority + " of "
                    + replicas + " replicas; lower the option, or use more replicas");
        }
    }

    private static SortedMap<String, String> apply(
            MetadataImage image,
            ConfigScope scope,
            Map<String, ConfigKey<?>> options,
            Map<String, String> before,
            List<ConfigChange> changes)
            throws FailureException {
        SortedMap<String, String> after = new TreeMap<>(before);
        Set<String> seen = new HashSet<>();
        for (ConfigChange change : changes) {
            ConfigKey<?> option = requireOption(scope.type(), options, change.name());
            if (!seen.add(option.name())) {
                throw invalid(option.name() + " cannot be changed twice in one request");
            }
            if (change.operation() == ConfigChange.Operation.DELETE) {
                after.remove(option.name());
                continue;
            }
            String text = change.operation() == ConfigChange.Operation.SET
                    ? change.value()
                    : changeList(image, option, before.get(option.name()), change);
            after.put(
                    option.name(),
                    option.type()
                            .canonical(text)
                            .orElseThrow(() -> invalid(option.name() + ": " + TopicName.quoted(text.strip())
                                    + " is invalid; allowed: " + option.type().range())));
        }
        return after;
    }

    private static String changeList(
            MetadataImage image, ConfigKey<?> option, @Nullable String before, ConfigChange change)
            throws FailureException {
        if (option.type().kind() != ConfigType.Kind.LIST) {
            throw invalid(option.name() + " is not a list; set its whole value");
        }
        TopicOption<?> policy = TopicOption.CLEANUP_POLICY;
        // Starting from the built-in default would turn deletion on in a cluster whose default is compaction.
        String byDefault = List.of(policy.key(), policy.brokerKey()).contains(option.name())
                ? TopicDefaults.of(image).get(policy).text()
                : Objects.requireNonNullElse(option.defaultText(), "");
        Set<String> elements = new LinkedHashSet<>(ConfigType.elements(Objects.requireNonNullElse(before, byDefault)));
        ConfigType.elements(change.value())
                .forEach(change.operation() == ConfigChange.Operation.APPEND ? elements::add : elements::remove);
        return String.join(",", elements);
    }

    /** An existing conflict does not block unrelated changes. */
    private static void checkLags(Map<String, String> before, Map<String, String> configs) throws FailureException {
        long minLagMs = number(configs, TopicOption.MIN_COMPACTION_LAG_MS);
        long maxLagMs = number(configs, TopicOption.MAX_COMPACTION_LAG_MS);
        boolean isChanged = minLagMs != number(before, TopicOption.MIN_COMPACTION_LAG_MS)
                || maxLagMs != number(before, TopicOption.MAX_COMPACTION_LAG_MS);
        if (isChanged && minLagMs > maxLagMs) {
            throw invalid("min.compaction.lag.ms (" + minLagMs + ") must not exceed max.compaction.lag.ms (" + maxLagMs
                    + ")");
        }
    }

    private static long number(Map<String, String> configs, TopicOption<?> option) {
        return Long.parseLong(configs.getOrDefault(option.key(), option.defaultText()));
    }

    private static void checkNewScope(MetadataImage image, ConfigScope scope) throws FailureException {
        if (scope.type() == ConfigScope.Type.GROUP) {
            if (image.configuredGroups().size() >= MAX_GROUPS) {
                throw Limit.GROUP_OPTIONS
                        .failure(ErrorReason.INVALID_REQUEST, MAX_GROUPS + " groups have options already")
                        .toException();
            }
        } else if (!scope.equals(ConfigScope.CLUSTER)
                && image.brokers().keySet().stream().map(ConfigScope::broker).noneMatch(scope::equals)) {
            throw FailureException.invalid(
                    "there is no broker " + TopicName.quoted(scope.name()) + "; see `balsa cluster status`");
        }
    }

    private static ConfigKey<?> requireOption(ConfigScope.Type type, Map<String, ConfigKey<?>> options, String name)
            throws FailureException {
        ConfigKey<?> option = options.get(name);
        if (option != null) {
            return option;
        }
        Optional<String> suggestion =
                name.length() > MAX_SUGGESTED_LENGTH ? Optional.empty() : Suggestion.closest(name, options.keySet());
        throw invalid("unknown " + type.name().toLowerCase(Locale.ROOT) + " option " + TopicName.quoted(name) + "; "
                + suggestion
                        .map(known -> "did you mean " + known + "?")
                        .orElse("`balsa config describe --all` lists the options"));
    }

    static FailureException invalid(String message) {
        return new FailureException(ErrorReason.INVALID_CONFIG, message);
    }
}
