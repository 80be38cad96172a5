package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.net.Endpoint;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Defines the broker options for named listeners (KIP-103). Names are not case-sensitive, and kept in upper case. */
public final class ListenerKeys {
    /** Begins an option for one listener, as in {@code listener.name.external.ssl.ca.location}. */
    static final String PREFIX = "listener.name.";

    public static final ConfigKey<Map<String, Endpoint>> LISTENERS = new ConfigKey<>(
            "listeners",
            byName("NAME://HOST:PORT", "://", ListenerKeys::address),
            "",
            "Named client listeners, beside those of listener and kafka.listener. They serve Kafka clients, unless"
                    + " grpc.listener.names lists them. An empty host means all interfaces. Every broker needs the same names.");
    public static final ConfigKey<Map<String, Endpoint>> ADVERTISED = new ConfigKey<>(
            "advertised.listeners",
            LISTENERS.type(),
            "",
            "The address of this broker that the clients of each listener are told. Defaults to the address in listeners.");
    public static final ConfigKey<Map<String, SecurityProtocol>> SECURITY_PROTOCOLS = new ConfigKey<>(
            "listener.security.protocol.map",
            byName(
                            "NAME:PLAINTEXT, NAME:SSL, NAME:SASL_PLAINTEXT or NAME:SASL_SSL",
                            ":",
                            text -> SecurityProtocol.named(text)
                                    .orElseThrow(() ->
                                            new IllegalArgumentException("'" + text + "' is not a security protocol")))
                    .as(ConfigType.Kind.STRING),
            "",
            "The security protocol of each listener that is not named after one. Without an entry, the listeners GRPC and"
                    + " KAFKA follow ssl.certificate.location and authentication.methods.");
    public static final ConfigKey<List<String>> GRPC_NAMES = new ConfigKey<>(
            "grpc.listener.names",
            ConfigType.list(ConfigType.ofText("names from listeners", ListenerKeys::name)),
            "",
            "The named listeners that serve gRPC clients. If there is one, the option listener has no default.");

    static final List<ConfigKey<?>> ALL = List.of(
            LISTENERS,
            ADVERTISED,
            SECURITY_PROTOCOLS,
            GRPC_NAMES,
            ConnectionKeys.MAX_IDLE_MS,
            ConnectionKeys.KEEPALIVE_TIME_MS,
            ConnectionKeys.KEEPALIVE_INTERVAL_MS,
            ConnectionKeys.KEEPALIVE_PROBES);

    /** The options that can be set for one listener. */
    public static final SortedMap<String, ConfigKey<?>> PER_LISTENER = ConfigKey.byName(Stream.of(
            BrokerKeys.MAX_CONNECTIONS,
            ConnectionKeys.MAX_IDLE_MS,
            ConnectionKeys.KEEPALIVE_TIME_MS,
            ConnectionKeys.KEEPALIVE_INTERVAL_MS,
            ConnectionKeys.KEEPALIVE_PROBES,
            TlsKeys.CERTIFICATE,
            TlsKeys.KEY,
            TlsKeys.CLIENT_CA,
            TlsKeys.CLIENT_AUTH,
            TlsKeys.PRINCIPAL_RULES,
            TlsKeys.METHODS,
            TlsKeys.SASL_MECHANISMS,
            TlsKeys.JWKS_URL,
            TlsKeys.JWT_ISSUER,
            TlsKeys.JWT_AUDIENCE,
            TlsKeys.JWT_PRINCIPAL_CLAIM,
            TlsKeys.JWT_PRINCIPAL_PREFIX));

    private ListenerKeys() {}

    /** Returns the name under which an option is set for one listener. */
    public static String prefixed(String listener, ConfigKey<?> option) {
        return PREFIX + listener.toLowerCase(Locale.ROOT) + "." + option.name();
    }

    /** The inverse of {@link #prefixed}: returns the option under its prefixed name, without a default. */
    public static Optional<ConfigKey<?>> override(String name) {
        int dot = name.indexOf('.', PREFIX.length());
        ConfigKey<?> option = name.startsWith(PREFIX) && dot > 0 ? PER_LISTENER.get(name.substring(dot + 1)) : null;
        return option == null
                ? Optional.empty()
                : Optional.of(new ConfigKey<>(name.toLowerCase(Locale.ROOT), option.type(), null, option.doc()));
    }

    private static <T> ConfigType<Map<String, T>> byName(String form, String separator, Function<String, T> parser) {
        return ConfigType.ofText(form + ", separated by commas", text -> {
                    Map<String, T> values = new LinkedHashMap<>();
                    for (String element : ConfigType.elements(text)) {
                        String[] parts = element.split(separator, 2);
                        if (parts.length < 2) {
                            throw new IllegalArgumentException("'" + element + "' is malformed");
                        }
                        String name = name(parts[0].strip());
                        if (values.put(name, parser.apply(parts[1].strip())) != null) {
                            throw new IllegalArgumentException("the listener " + name + " is listed twice");
                        }
                    }
                    return Collections.unmodifiableMap(values);
                })
                .as(ConfigType.Kind.LIST);
    }

    private static String name(String text) {
        if (!text.matches("[A-Za-z0-9_-]{1,64}")) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not a listener name of up to 64 letters, digits, '_' and '-'");
        }
        return text.toUpperCase(Locale.ROOT);
    }

    /** Unlike in other options, the host may be empty. */
    private static Endpoint address(String text) {
        return text.matches(":[0-9]+")
                ? new Endpoint("", Endpoint.parse("0.0.0.0" + text).port())
                : Endpoint.parse(text);
    }
}
