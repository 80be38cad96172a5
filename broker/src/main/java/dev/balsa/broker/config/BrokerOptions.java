package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigKey;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.stream.Stream;

/** Every option by which a broker is described: Balsa's own and Kafka's. */
public final class BrokerOptions {
    /** Kafka's options whose value is that of another option in Balsa. */
    public static final Map<String, String> EQUIVALENTS = Map.of(
            "broker.id", "node.id",
            "transaction.state.log.replication.factor", "offsets.topic.replication.factor",
            "group.consumer.max.size", "group.max.size",
            "group.consumer.min.session.timeout.ms", "group.min.session.timeout.ms",
            "group.consumer.max.session.timeout.ms", "group.max.session.timeout.ms");

    /** By name. */
    public static final SortedMap<String, ConfigKey<?>> ALL = ConfigKey.byName(Stream.of(
                    BrokerKeys.ALL.stream().map(BrokerOptions::definition),
                    DynamicOptions.ALIASES.stream().map(DynamicOptions.Alias::definition),
                    DynamicOptions.ALL.values().stream(),
                    KafkaOption.ALL.values().stream().map(KafkaOption::definition))
            .flatMap(options -> options));

    private BrokerOptions() {}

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
    private static ConfigKey<?> definition(ConfigKey<?> key) {
        String text = Objects.requireNonNull(key.defaultText());
        return new ConfigKey<>(
                key.name(),
                key.type(),
                text.isEmpty() ? null : key.type().canonical(text).orElseThrow(),
                key.doc());
    }
}
