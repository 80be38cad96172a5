package dev.balsa.broker.config;

import dev.balsa.broker.config.DeclaredOption.Trait;
import dev.balsa.common.config.ConfigKey;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** All options of brokers and groups: those of the core, those that the features declare, and Kafka's. Immutable. */
public final class OptionCatalog {
    /** Kafka's options whose value is that of another option in Balsa. */
    public static final Map<String, String> EQUIVALENTS = Map.of(
            "broker.id", "node.id",
            "transaction.state.log.replication.factor", "offsets.topic.replication.factor",
            "group.consumer.max.size", "group.max.size",
            "group.consumer.min.session.timeout.ms", "group.min.session.timeout.ms",
            "group.consumer.max.session.timeout.ms", "group.max.session.timeout.ms");

    private final List<DeclaredOption> declared;
    private final List<ConfigKey<?>> defaults;
    private final List<ConfigKey<?>> file;
    private final SortedMap<String, ConfigKey<?>> dynamic;
    private final SortedMap<String, ConfigKey<?>> broker;
    private final SortedMap<String, ConfigKey<?>> group;

    /** @param ofFeatures a list for each feature */
    public OptionCatalog(List<List<DeclaredOption>> ofFeatures) {
        declared = Stream.concat(Stream.of(DynamicOptions.ALL, GroupOptions.ALL), ofFeatures.stream())
                .flatMap(List::stream)
                .toList();
        List<ConfigKey<?>> groupDefaults = with(Trait.BROKER_DEFAULT).stream()
                .<ConfigKey<?>>map(DynamicOptions::groupDefault)
                .toList();
        defaults = join(
                        DynamicOptions.TOPIC_DEFAULTS,
                        groupDefaults,
                        DynamicOptions.ALIASES.stream()
                                .map(DynamicOptions.Alias::definition)
                                .toList())
                .toList();
        // The file has its own definition of this default, with a narrower range.
        List<ConfigKey<?>> otherDefaults = defaults.stream()
                .filter(key -> !key.name().equals(BrokerKeys.MESSAGE_MAX_BYTES.name()))
                .toList();
        file = join(BrokerKeys.ALL, ListenerKeys.ALL, with(Trait.FILE), otherDefaults, TlsKeys.ALL)
                .toList();
        dynamic = ConfigKey.byName(
                join(DynamicOptions.TOPIC_DEFAULTS, groupDefaults, with(Trait.DYNAMIC), kafka(KafkaOption::isDynamic)));
        broker = ConfigKey.byName(
                Stream.concat(file.stream().map(OptionCatalog::described), join(dynamic.values(), kafka(_ -> true))));
        group = ConfigKey.byName(with(Trait.GROUP).stream());
    }

    /** Returns the options of the configuration file, in the order of their declaration. */
    public List<ConfigKey<?>> file() {
        return file;
    }

    /** Returns the file's defaults of topic and group options, which a broker registers with the controller. */
    List<ConfigKey<?>> defaults() {
        return defaults;
    }

    /** Returns the broker options that can be changed at run time, by name. */
    public SortedMap<String, ConfigKey<?>> dynamic() {
        return dynamic;
    }

    /** Returns every option by which a broker is described, by name. */
    public SortedMap<String, ConfigKey<?>> broker() {
        return broker;
    }

    /** Returns the options of a group, by name. */
    public SortedMap<String, ConfigKey<?>> group() {
        return group;
    }

    /** Returns the names of the options that are declared with a trait. */
    public List<String> names(Trait trait) {
        return with(trait).stream().map(ConfigKey::name).toList();
    }

    private List<ConfigKey<?>> with(Trait trait) {
        return declared.stream()
                .filter(option -> option.traits().contains(trait))
                .<ConfigKey<?>>map(DeclaredOption::key)
                .toList();
    }

    private static List<ConfigKey<?>> kafka(Predicate<KafkaOption> filter) {
        return KafkaOption.ALL.values().stream()
                .filter(filter)
                .<ConfigKey<?>>map(KafkaOption::definition)
                .toList();
    }

    @SafeVarargs
    @SuppressWarnings("varargs") // The array is only read.
    private static Stream<ConfigKey<?>> join(Collection<? extends ConfigKey<?>>... parts) {
        return Stream.of(parts).flatMap(Collection::stream);
    }

    /** Tells what to do instead of changing a read-only option at run time. */
    public static String remedyFor(String name) {
        return DynamicOptions.ALIASES.stream()
                .filter(alias -> alias.name().equals(name))
                .map(alias -> "set " + alias.option().brokerKey())
                .findFirst()
                .or(() -> KafkaOption.of(name).map(option -> option.definition().doc()))
                .orElse("set it in the configuration file, and restart the broker");
    }

    /** Kafka describes sizes in bytes, and an empty default as none. */
    private static ConfigKey<?> described(ConfigKey<?> key) {
        String text = Objects.requireNonNull(key.defaultText());
        return new ConfigKey<>(
                key.name(),
                key.type(),
                text.isEmpty() ? null : key.type().canonical(text).orElseThrow(),
                key.doc());
    }
}
