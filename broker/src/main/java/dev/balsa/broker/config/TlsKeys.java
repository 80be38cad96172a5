package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Defines the broker options for TLS and authentication. */
public final class TlsKeys {
    /** Filled while the constants are initialized. */
    private static final List<ConfigKey<?>> DECLARED = new ArrayList<>();

    public static final ConfigKey<Optional<Path>> CERTIFICATE = file(
            "ssl.certificate.location",
            "PEM file with this node's certificate, followed by any intermediate CAs. If set, every listener requires TLS,"
                    + " unless listener.security.protocol.map says otherwise.");
    public static final ConfigKey<Optional<Path>> KEY =
            file("ssl.key.location", "PEM file with the unencrypted RSA or ECDSA key of ssl.certificate.location.");
    public static final ConfigKey<Optional<Path>> CLIENT_CA = file(
            "ssl.ca.location", "PEM file with the CAs of client certificates. Required for the method certificate.");
    public static final ConfigKey<Optional<PrincipalRules>> PRINCIPAL_RULES = key(
            "ssl.principal.mapping.rules",
            ConfigType.optional(ConfigType.ofText(
                    "DEFAULT or RULE:pattern/replacement/[LU], separated by commas", PrincipalRules::parse)),
            "",
            "Maps the subject of a client certificate to a user name, as in Kafka. DEFAULT is the whole subject. If empty,"
                    + " the user name is the common name.");
    public static final ConfigKey<Integer> RELOAD_INTERVAL_MS = key(
            "ssl.reload.interval.ms",
            ConfigType.number(10, 86_400_000),
            "5000",
            "Interval between checks of the PEM files for changes. New connections use the new files; open ones are kept.");
    public static final ConfigKey<Optional<Path>> PEER_CA =
            file("peer.ssl.ca.location", "PEM file with the CAs of the brokers' certificates. Required with TLS.");
    public static final ConfigKey<Optional<Path>> PEER_CERTIFICATE = file(
            "peer.ssl.certificate.location",
            "PEM file with the certificate for connections between brokers, valid for servers and clients and for the"
                    + " advertised peer host. Defaults to ssl.certificate.location.");
    public static final ConfigKey<Optional<Path>> PEER_KEY =
            file("peer.ssl.key.location", "PEM file with the key of peer.ssl.certificate.location.");
    public static final ConfigKey<List<String>> PEER_NAMES = key(
            "peer.ssl.allowed.names",
            ConfigType.list(ConfigType.text(253)),
            "",
            "Common names of the brokers' certificates. If empty, any certificate from peer.ssl.ca.location is a"
                    + " broker's, unless ssl.ca.location also trusts it.");
    public static final ConfigKey<PeerTlsMode> PEER_MODE = key(
            "peer.ssl.mode",
            ConfigType.choice(PeerTlsMode.class),
            "require",
            "Turns on TLS between running brokers, with one rolling restart per value: accept serves TLS and plaintext and"
                    + " connects in plaintext, prefer connects with TLS, and require rejects plaintext. Needs a certificate.");
    public static final ConfigKey<Boolean> HTTP_PLAINTEXT_ENABLE = key(
            "http.plaintext.enable",
            ConfigType.flag(),
            "false",
            "Whether an HTTP listener with TLS also serves plaintext requests, as User:ANONYMOUS, while its clients move to TLS.");
    public static final ConfigKey<Boolean> HTTP_ENABLE = key(
            "http.ssl.enable",
            ConfigType.flag(),
            "true",
            "Whether the HTTP listener uses TLS if the other listeners do. Disable it only behind a proxy that adds TLS.");
    public static final ConfigKey<List<AuthenticationMethod>> METHODS = key(
            "authentication.methods",
            ConfigType.list(ConfigType.choice(AuthenticationMethod.class)),
            "anonymous",
            "The accepted kinds of client credentials. A listener accepts those that fit its security protocol.");
    public static final ConfigKey<String> CLIENT_AUTH = key(
            "ssl.client.auth",
            ConfigType.choice(List.of("none", "requested", "required")),
            "none",
            "Whether an SSL listener asks for a client certificate; an alternative to authentication.methods. If it is"
                    + " required for one SASL_SSL listener, its clients need both a certificate and a login (KIP-684).");
    public static final ConfigKey<List<String>> SASL_MECHANISMS = key(
            "sasl.enabled.mechanisms",
            ConfigType.list(ConfigType.oneOf("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER")),
            "",
            "The mechanisms that a SASL listener offers to Kafka clients. If empty, all that authentication.methods allows.");
    public static final ConfigKey<String> JWKS_URL = key(
            "jwt.jwks.url",
            ConfigType.text(2_048),
            "",
            "The https: or file: URL of the keys that sign tokens. They are read at least every minute, and again for an unknown key id.");
    public static final ConfigKey<String> JWT_ISSUER =
            key("jwt.issuer", ConfigType.text(2_048), "", "The iss claim that a token must have.");
    public static final ConfigKey<String> JWT_AUDIENCE =
            key("jwt.audience", ConfigType.text(2_048), "", "A value that the aud claim of a token must contain.");
    public static final ConfigKey<String> JWT_PRINCIPAL_CLAIM =
            key("jwt.principal.claim", ConfigType.text(255), "sub", "The claim that holds the user name.");
    public static final ConfigKey<String> JWT_PRINCIPAL_PREFIX = key(
            "jwt.principal.prefix",
            ConfigType.text(64),
            "",
            "Precedes the user name from a token, so that its issuer cannot name the users of another issuer.");

    /** All options, in the order of their declaration. */
    static final List<ConfigKey<?>> ALL = List.copyOf(DECLARED);

    private TlsKeys() {}

    private static <T> ConfigKey<T> key(String name, ConfigType<T> type, String defaultText, String doc) {
        ConfigKey<T> key = new ConfigKey<>(name, type, defaultText, doc);
        DECLARED.add(key);
        return key;
    }

    private static ConfigKey<Optional<Path>> file(String name, String doc) {
        return key(name, ConfigType.optional(ConfigType.ofText("a path", Path::of)), "", doc);
    }
}
