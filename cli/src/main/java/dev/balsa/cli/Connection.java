package dev.balsa.cli;

import dev.balsa.client.config.SecurityOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Connection options. The cluster address comes from {@code --bootstrap}, else {@code --profile}, else
 * {@code $BALSA_BOOTSTRAP}, else the profile written by {@code balsa up}.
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

    @Option(
            names = {"--profile", "--command-config"},
            paramLabel = "FILE",
            description =
                    "Properties file with client options (default: $BALSA_PROFILE, else that of the last balsa up).")
    private @Nullable Path profileFile;

    @Mixin
    private SecurityFlags security = new SecurityFlags();

    /** Returns the client configuration for this cluster. */
    public Map<String, String> options() throws IOException {
        for (String name : configs.keySet()) {
            if (SecurityOptions.SECRETS.contains(name)) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "-X " + name + " would show a secret to every user of this machine",
                        "a file given with --profile, or --user with $BALSA_PASSWORD");
            }
        }
        if (profileFile != null && !Files.exists(profileFile)) {
            throw new NoSuchFileException(profileFile.toString());
        }
        Profile profile = profileFile != null ? Profile.load(profileFile) : Profile.load(System.getenv());
        String servers = bootstrap(profile);
        Map<String, String> options = new LinkedHashMap<>();
        options.put("client.id", "balsa-cli");
        if (profileFile != null || appliesTo(profile, servers)) {
            options.putAll(profile.clientOptions());
        }
        options.put("bootstrap.servers", servers);
        security.applyTo(options);
        options.putAll(configs);
        return options;
    }

    /** The default profile's credentials must not be sent to another cluster. */
    static boolean appliesTo(Profile profile, String servers) {
        String own = profile.bootstrap();
        return own == null || addresses(own).containsAll(addresses(servers));
    }

    private static List<String> addresses(String servers) {
        return Stream.of(servers.split(","))
                .map(address -> address.strip().replaceFirst("^localhost:", "127.0.0.1:"))
                .toList();
    }

    /**
     * Like {@link #options()}, but stops retrying after 15 s instead of a minute, since "all brokers are down" is a
     * valid result.
     */
    public Map<String, String> healthCheckOptions() throws IOException {
        Map<String, String> options = options();
        options.putIfAbsent("default.api.timeout.ms", "15000");
        return options;
    }

    private String bootstrap(Profile profile) {
        if (bootstrap != null) {
            return bootstrap;
        }
        String fromProfile = profile.bootstrap();
        if (profileFile != null && fromProfile != null) {
            return fromProfile;
        }
        String fromEnvironment = System.getenv("BALSA_BOOTSTRAP");
        if (fromEnvironment != null && !fromEnvironment.isBlank()) {
            return fromEnvironment;
        }
        if (fromProfile != null) {
            return fromProfile;
        }
        throw new CommandFailure(
                ExitCode.UNAVAILABLE,
                "no cluster address is configured",
                "balsa up, or specify a broker with --bootstrap HOST:PORT");
    }
}
