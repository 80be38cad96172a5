package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.DeclaredOption.Trait;
import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.ListenerKeys;
import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.config.OptionCatalog;
import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.controller.ControllerSettings;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.OptionSetting;
import dev.balsa.broker.metadata.OptionSetting.Source;
import dev.balsa.broker.metadata.ShareOptions;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.net.Urls;
import dev.balsa.proto.v1.OptionEntry;
import dev.balsa.proto.v1.OptionSource;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes options with their values, types, sources and synonyms, ordered by name. */
final class OptionDescriptions {
    /** The description of a topic that sets nothing. */
    private record Unset(TopicDefaults defaults, List<OptionEntry> entries) {}

    private static final List<TopicOption<?>> TOPIC_OPTIONS = TopicOption.values().stream()
            .sorted(Comparator.comparing(TopicOption::key))
            .toList();

    /** By replication factor. One request may describe thousands of topics, on an event loop. */
    private final Map<Integer, Unset> unset = new ConcurrentHashMap<>();

    private final BrokerConfig config;
    private final OptionCatalog catalog;
    private final Map<String, String> file;
    private final int brokerId;

    OptionDescriptions(BrokerConfig config, int brokerId) {
        this.config = config;
        this.catalog = config.catalog();
        this.file = withSimpleListener(config);
        this.brokerId = brokerId;
    }

    List<OptionEntry> topic(TopicImage topic, TopicDefaults defaults) {
        int replicas = topic.replicationFactor();
        Unset shared = unset.get(replicas);
        if (shared == null || !shared.defaults().equals(defaults)) {
            shared = new Unset(
                    defaults,
                    TOPIC_OPTIONS.stream()
                            .map(option -> topicEntry(option, Map.of(), replicas, defaults))
                            .toList());
            unset.put(replicas, shared);
        }
        List<OptionEntry> entries = new ArrayList<>(shared.entries());
        for (int i = 0; i < entries.size(); i++) {
            TopicOption<?> option = TOPIC_OPTIONS.get(i);
            if (topic.configs().containsKey(option.key())
                    || !defaults.textOf(option, topic.configs()).equals(defaults.textOf(option, Map.of()))) {
                entries.set(i, topicEntry(option, topic.configs(), replicas, defaults));
            }
        }
        return entries;
    }

    private static OptionEntry topicEntry(
            TopicOption<?> option, Map<String, String> configs, int replicas, TopicDefaults defaults) {
        OptionEntry.Builder entry = entry(
                option.definition(),
                Stream.concat(
                        OptionSetting.in(configs, option.key(), Source.TOPIC),
                        defaults.get(option).settings().stream()));
        boolean isMajority =
                option == TopicOption.MIN_INSYNC_REPLICAS && entry.getSource() == OptionSource.OPTION_SOURCE_DEFAULT;
        return entry.setValue(isMajority ? Integer.toString(replicas / 2 + 1) : defaults.textOf(option, configs))
                .build();
    }

    List<OptionEntry> group(MetadataImage image, ConfigScope group) {
        return catalog.group().values().stream()
                .map(option -> {
                    ConfigKey<?> byDefault =
                            catalog.broker().getOrDefault(GroupOptions.BROKER_PREFIX + option.name(), option);
                    OptionEntry.Builder entry = entry(
                            option,
                            Stream.concat(
                                    OptionSetting.in(image.configs(group), option.name(), Source.GROUP),
                                    settings(image, brokerId, byDefault)));
                    if (catalog.names(Trait.BROKER_DEFAULT).contains(option.name())) {
                        // Another broker's file may decide.
                        entry.setValue(String.valueOf(ShareOptions.get(image, group.name(), option)));
                    }
                    return entry.build();
                })
                .toList();
    }

    /** As in Kafka, only the options that are set for all brokers. */
    List<OptionEntry> cluster(MetadataImage image) {
        return catalog.dynamic().values().stream()
                .filter(option -> image.configs(ConfigScope.CLUSTER).containsKey(option.name()))
                .map(option -> entry(option, settings(image, -1, option)).build())
                .toList();
    }

    List<OptionEntry> broker(MetadataImage image) {
        Map<String, OptionEntry.Builder> entries = new TreeMap<>();
        catalog.broker()
                .forEach((name, option) -> entries.put(
                        name,
                        entry(option, settings(image, brokerId, option))
                                .setReadOnly(!catalog.dynamic().containsKey(name))));
        for (TopicOption<?> option : TopicOption.values()) {
            ConfigKey<?> definition = catalog.dynamic().get(option.brokerKey());
            if (definition != null) {
                TopicDefaults.Value value = TopicDefaults.ofBroker(image, brokerId, file, option);
                entries.put(
                        definition.name(),
                        entry(definition, value.settings().stream()).setValue(value.text()));
            }
        }
        config.listenerOverrides()
                .forEach(option -> entries.put(
                        option.name(),
                        entry(option, settings(image, brokerId, option)).setReadOnly(true)));
        derived(image).forEach((name, value) -> entries.computeIfPresent(name, (_, entry) -> entry.setValue(value)));
        OptionCatalog.EQUIVALENTS.forEach((name, own) -> entries.computeIfPresent(
                name,
                (_, entry) ->
                        entry.setValue(Objects.requireNonNull(entries.get(own)).getValue())));
        return entries.values().stream().map(OptionEntry.Builder::build).toList();
    }

    /** Returns the values that follow from other options or from the cluster. Applications create topics by them. */
    private Map<String, String> derived(MetadataImage image) {
        Map<String, String> values = new HashMap<>();
        values.put("node.id", Integer.toString(brokerId));
        values.put(
                "remote.log.storage.system.enable",
                Boolean.toString(!config.text(BrokerKeys.OBJECT_STORE_URL).isEmpty()));
        values.put(
                "log.dirs",
                config.dataDirectories().stream().map(Path::toString).collect(Collectors.joining(",")));
        long brokers = image.brokers().values().stream()
                .filter(broker -> !broker.controllerOnly())
                .count();
        for (ConfigKey<Integer> key :
                List.of(BrokerKeys.DEFAULT_REPLICATION_FACTOR, BrokerKeys.GROUP_TOPIC_REPLICATION_FACTOR)) {
            if (config.get(key) == 0) {
                values.put(
                        key.name(),
                        Integer.toString(Math.clamp(brokers, 1, ControllerSettings.RECOMMENDED_REPLICATION_FACTOR)));
            }
        }
        if (config.get(BrokerKeys.AUTHORIZATION_ENABLE)) {
            values.put("authorizer.class.name", AccessControl.class.getName());
        }
        return values;
    }

    /**
     * Kafka's tools expect every Kafka listener in the named options, so they include that of {@code kafka.listener}.
     */
    private static Map<String, String> withSimpleListener(BrokerConfig config) {
        Map<String, String> file = config.explicit();
        ListenerConfig.all(config).stream()
                .filter(listener -> listener.name().equals(ListenerProtocol.KAFKA.name())
                        && config.get(BrokerKeys.KAFKA_LISTENER).isPresent())
                .forEach(listener -> Map.of(
                                ListenerKeys.LISTENERS, "://" + listener.address(),
                                ListenerKeys.ADVERTISED, "://" + listener.advertised(),
                                ListenerKeys.SECURITY_PROTOCOLS, ":" + listener.securityProtocol())
                        .forEach((key, value) -> {
                            if (!config.get(key).containsKey(listener.name())) {
                                String others = config.text(key).isEmpty() ? "" : "," + config.text(key);
                                file.put(key.name(), listener.name() + value + others);
                            }
                        }));
        return file;
    }

    private Stream<OptionSetting> settings(MetadataImage image, int id, ConfigKey<?> option) {
        return Stream.concat(
                OptionSetting.ofBroker(image, id, file, option.name()),
                Stream.ofNullable(option.defaultText())
                        .map(text -> new OptionSetting(option.name(), text, Source.DEFAULT)));
    }

    /** The first setting gives the value and the source. */
    private static OptionEntry.Builder entry(ConfigKey<?> option, Stream<OptionSetting> settings) {
        OptionEntry.Builder entry = OptionEntry.newBuilder()
                .setName(option.name())
                .setType(option.type().kind().name())
                .setDocumentation(option.doc())
                .setSource(OptionSource.OPTION_SOURCE_DEFAULT);
        settings.forEach(setting -> entry.addSynonyms(OptionEntry.Synonym.newBuilder()
                .setName(setting.name())
                .setValue(Urls.redact(setting.value()))
                .setSource(OptionSource.valueOf("OPTION_SOURCE_" + setting.source()))));
        return entry.getSynonymsCount() == 0
                ? entry
                : entry.setValue(entry.getSynonyms(0).getValue())
                        .setSource(entry.getSynonyms(0).getSource());
    }
}
