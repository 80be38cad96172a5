package dev.balsa.cli.config;

import dev.balsa.client.admin.ConfigAdmin;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The mutually exclusive flags that select the owner of options. Without one, it is all brokers. */
final class ConfigTarget {
    @Option(names = "--topic", paramLabel = "NAME", description = "One topic.")
    private @Nullable String topic;

    @Option(names = "--group", paramLabel = "NAME", description = "One consumer or share group.")
    private @Nullable String group;

    @Option(names = "--broker", paramLabel = "ID", description = "One broker.")
    private @Nullable Integer broker;

    @Option(names = "--loggers", paramLabel = "ID", description = "The log levels of one broker.")
    private @Nullable Integer loggers;

    ConfigAdmin.Scope scope() {
        if (topic != null) {
            return ConfigAdmin.Scope.TOPIC;
        }
        if (group != null) {
            return ConfigAdmin.Scope.GROUP;
        }
        return loggers == null ? ConfigAdmin.Scope.BROKER : ConfigAdmin.Scope.BROKER_LOGGER;
    }

    String name() {
        return Stream.<@Nullable Object>of(topic, group, broker, loggers)
                .filter(Objects::nonNull)
                .map(String::valueOf)
                .collect(Collectors.joining());
    }
}
