package dev.balsa.cli;

import dev.balsa.client.admin.AdminOptions;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.config.SecurityOptions;
import dev.balsa.client.config.SecurityRules;
import dev.balsa.client.net.ClientSecurity;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.net.Endpoint;
import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Connection options. The cluster address comes from {@code --bootstrap}, else {@code --profile}, else
 * {@code $BALSA_BOOTSTRAP}, else the {@linkplain Profiles#current current profile}.
 */
public final class Connection {
    private static final long CONNECT_TIMEOUT_MS = 8_000;

    @Option(
            names = {"-b", "--bootstrap"},
            paramLabel = "HOST:PORT,...",
            description = "Bootstrap brokers (default: $BALSA_BOOTSTRAP, else those of the current profile).")
    private @Nullable String bootstrap;

    @Option(
            names = {"-X", "--client-config"},
            paramLabel = "KEY=VALUE",
            description = "Client option, named as in Kafka, for example compression.type=lz4; may be repeated.")
    private Map<String, String> configs = new LinkedHashMap<>();

    @Option(
            names = {"--profile", "--command-config"},
            paramLabel = "NAME|FILE",
            description =
                    "Saved profile, or properties file with client options (default: $BALSA_PROFILE, else that of the last balsa profile use, or balsa up).")
    private @Nullable String profileName;

    @Option(
            names = "--connect-timeout",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            description =
                    "How long to wait for the first response of any broker (default: default.api.timeout.ms if it is set, else 8s, and 1m while DNS does not respond). 0 leaves the waiting to the requests.")
    private @Nullable Integer connectSeconds;

    @Mixin
    private SecurityFlags security = new SecurityFlags();

    /** Returns the client configuration for this cluster, whose security options are known and consistent. */
    public Map<String, String> options() throws IOException {
        for (String name : configs.keySet()) {
            if (SecurityOptions.SECRETS.contains(name)) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "-X " + name + " would show a secret to every user of this machine",
                        "a file given with --profile, or --user with $BALSA_PASSWORD");
            }
        }
        Profiles profiles = new Profiles(System.getenv());
        Profile profile = profileName != null ? profiles.find(profileName) : profiles.current();
        String servers = bootstrap(profile);
        Map<String, String> options = new LinkedHashMap<>();
        options.put("client.id", "balsa-cli");
        if (profileName != null || appliesTo(profile, servers)) {
            options.putAll(profile.clientOptions());
        }
        options.put("bootstrap.servers", servers);
        SecurityRules.checkNoCredentials(servers);
        dropOverridden(options);
        security.applyTo(options);
        options.putAll(configs);
        // Here, so that no command can select or save the options before they are checked.
        var _ = ClientSecurity.parse(options);
        return Units.expand(options);
    }

    /** A protocol or mechanism after {@code -X} replaces that of the profile, with the options that only it used. */
    private void dropOverridden(Map<String, String> profile) {
        String before = profile.get(SecurityOptions.SECURITY_PROTOCOL);
        String after = configs.get(SecurityOptions.SECURITY_PROTOCOL);
        if (before != null && after != null) {
            SecurityOptions.KEYS.stream()
                    .map(ConfigKey::name)
                    .filter(name -> SecurityRules.isUnused(name, after) && !SecurityRules.isUnused(name, before))
                    .forEach(profile::remove);
        }
        if (!Collections.disjoint(configs.keySet(), SecurityFlags.MECHANISM_OPTIONS)) {
            profile.keySet().removeAll(SecurityFlags.MECHANISM_OPTIONS);
        }
    }

    /**
     * Returns {@link #options} as soon as a broker responds.
     *
     * @throws CommandFailure if none does within {@code --connect-timeout}
     */
    public Map<String, String> connect(Terminal terminal) throws IOException {
        Map<String, String> options = options();
        OptionValues values = AdminOptions.TABLE.read(AdminOptions.selectFrom(options));
        long dnsTimeoutMs = connectSeconds != null
                ? connectSeconds * 1_000L
                : values.longValue(AdminOptions.DEFAULT_API_TIMEOUT_MS);
        boolean isExplicit = connectSeconds != null || options.containsKey(AdminOptions.DEFAULT_API_TIMEOUT_MS);
        long timeoutMs = isExplicit ? dnsTimeoutMs : CONNECT_TIMEOUT_MS;
        try {
            if (timeoutMs > 0) {
                List<Endpoint> endpoints = values.list(AdminOptions.BOOTSTRAP_SERVERS).stream()
                        .map(Endpoint::parse)
                        .toList();
                new BootstrapProbe(endpoints, ClientSecurity.of(options))
                        .await(timeoutMs, dnsTimeoutMs, terminal::progress);
            }
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(ExitCode.USAGE, String.valueOf(e.getMessage()), "another --bootstrap");
        }
        return options;
    }

    /** Returns {@code --connect-timeout} if it is positive, and otherwise its default. */
    public int timeoutMs() {
        long timeoutMs = connectSeconds == null || connectSeconds <= 0 ? CONNECT_TIMEOUT_MS : connectSeconds * 1_000L;
        return Math.clamp(timeoutMs, 1, Integer.MAX_VALUE);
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
     * Like {@link #connect}, but stops retrying after 15 s instead of a minute, since "all brokers are down" is a
     * valid result.
     */
    public Map<String, String> connectForHealthCheck(Terminal terminal) throws IOException {
        Map<String, String> options = connect(terminal);
        options.putIfAbsent("default.api.timeout.ms", "15000");
        return options;
    }

    private String bootstrap(Profile profile) {
        if (bootstrap != null) {
            return bootstrap;
        }
        String fromProfile = profile.bootstrap();
        if (profileName != null && fromProfile != null) {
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
