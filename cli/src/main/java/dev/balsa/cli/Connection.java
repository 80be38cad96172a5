package dev.balsa.cli;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Connection options. The cluster address comes from {@code --bootstrap}, else {@code $BALSA_BOOTSTRAP}, else the
 * profile written by {@code balsa up}.
 */
public final class Connection {
    @Option(
            names = {"-b", "--bootstrap"},
            paramLabel = "HOST:PORT,...",
            description = "Bootstrap brokers (default: $BALSA_BOOTSTRAP, else the cluster of the last balsa up).")
    private @Nullable String bootstrap;

    @Option(
            names = {"-X", "--client-config"},
            paramLabel = "KEY=VALUE",
            description = "Client option, named as in Kafka, for example compression.type=lz4; may be repeated.")
    private Map<String, String> configs = new LinkedHashMap<>();

    /** Returns the client configuration for this cluster. */
    public Map<String, String> options() throws IOException {
        Map<String, String> options = new LinkedHashMap<>();
        options.put("bootstrap.servers", bootstrap());
        options.put("client.id", "balsa-cli");
        options.putAll(configs);
        return options;
    }

    /** Like {@link #options()}, but stops retrying after 15 s instead of a minute, since "all brokers are down" is a valid result. */
    public Map<String, String> healthCheckOptions() throws IOException {
        Map<String, String> options = options();
        options.putIfAbsent("default.api.timeout.ms", "15000");
        return options;
    }

    private String bootstrap() throws IOException {
        if (bootstrap != null) {
            return bootstrap;
        }
        String fromEnvironment = System.getenv("BALSA_BOOTSTRAP");
        if (fromEnvironment != null && !fromEnvironment.isBlank()) {
            return fromEnvironment;
        }
        String fromProfile = Profile.load(System.getenv()).bootstrap();
        if (fromProfile != null) {
            return fromProfile;
        }
        throw new CommandFailure(
                ExitCode.UNAVAILABLE,
                "no cluster address is configured",
                "balsa up, or specify a broker with --bootstrap HOST:PORT");
    }
}
