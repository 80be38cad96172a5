package dev.balsa.client.config;

import static dev.balsa.client.config.ClientKeys.label;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The TLS and credential options of all clients. The names are those of Kafka's Java client, plus librdkafka's for PEM
 * files and passwords. An empty value means that a text option is not set. {@link SecurityRules} rejects all others.
 */
public final class SecurityOptions {
    public static final String SECURITY_PROTOCOL = "security.protocol";
    public static final String CA_LOCATION = "ssl.ca.location";
    public static final String CERTIFICATE_LOCATION = "ssl.certificate.location";
    public static final String KEY_LOCATION = "ssl.key.location";
    public static final String KEY_PASSWORD = "ssl.key.password";
    public static final String TRUSTSTORE_TYPE = "ssl.truststore.type";
    public static final String TRUSTSTORE_LOCATION = "ssl.truststore.location";
    public static final String TRUSTSTORE_PASSWORD = "ssl.truststore.password";
    public static final String TRUSTSTORE_CERTIFICATES = "ssl.truststore.certificates";
    public static final String KEYSTORE_TYPE = "ssl.keystore.type";
    public static final String KEYSTORE_LOCATION = "ssl.keystore.location";
    public static final String KEYSTORE_PASSWORD = "ssl.keystore.password";
    public static final String KEYSTORE_CERTIFICATE_CHAIN = "ssl.keystore.certificate.chain";
    public static final String KEYSTORE_KEY = "ssl.keystore.key";
    public static final String ENDPOINT_IDENTIFICATION = "ssl.endpoint.identification.algorithm";
    public static final String ENABLED_PROTOCOLS = "ssl.enabled.protocols";
    public static final String CIPHER_SUITES = "ssl.cipher.suites";
    public static final String MECHANISM = "sasl.mechanism";
    public static final String MECHANISMS = "sasl.mechanisms";
    public static final String JAAS_CONFIG = "sasl.jaas.config";
    public static final String USERNAME = "sasl.username";
    public static final String PASSWORD = "sasl.password";
    public static final String PASSWORD_FILE = "sasl.password.file";
    public static final String TOKEN_FILE = "sasl.oauthbearer.token.file";
    public static final String TOKEN_ENDPOINT_URL = "sasl.oauthbearer.token.endpoint.url";

    /** The options whose values must not appear in logs, errors or process arguments. */
    public static final Set<String> SECRETS =
            Set.of(KEY_PASSWORD, TRUSTSTORE_PASSWORD, KEYSTORE_PASSWORD, KEYSTORE_KEY, JAAS_CONFIG, PASSWORD);

    private static final List<String> MECHANISM_NAMES =
            List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER");
    private static final List<String> STORE_TYPES = List.of("JKS", "PKCS12", "PEM");

    public static final List<ConfigKey<?>> KEYS = List.of(
            choice(
                    SECURITY_PROTOCOL,
                    List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"),
                    "SSL for TLS, with or without a client certificate; SASL_SSL for TLS with a password or token;"
                            + " SASL_PLAINTEXT sends them unencrypted"),
            label(CA_LOCATION, "PEM file with the CAs to trust; without this or a truststore, the JVM's CAs"),
            label(CERTIFICATE_LOCATION, "PEM file with the client's certificate; read again for each new connection"),
            label(KEY_LOCATION, "PEM file with the key of ssl.certificate.location"),
            label(KEY_PASSWORD, "password of the private key"),
            choice(TRUSTSTORE_TYPE, STORE_TYPES, "format of ssl.truststore.location"),
            label(TRUSTSTORE_LOCATION, "file with the CAs to trust"),
            label(TRUSTSTORE_PASSWORD, "password of the truststore"),
            label(TRUSTSTORE_CERTIFICATES, "the CAs to trust, as PEM text"),
            choice(KEYSTORE_TYPE, STORE_TYPES, "format of ssl.keystore.location"),
            label(KEYSTORE_LOCATION, "file with the client's certificate and key"),
            label(KEYSTORE_PASSWORD, "password of the keystore"),
            label(KEYSTORE_CERTIFICATE_CHAIN, "the client's certificate, as PEM text"),
            label(KEYSTORE_KEY, "the client's key, as PEM text"),
            new ConfigKey<>(
                    ENDPOINT_IDENTIFICATION,
                    new ConfigType<>(
                            "https, or empty",
                            ConfigType.choice(List.of("https", "", "none")).parser()),
                    "https",
                    "empty disables the check that a broker's certificate names its host"),
            new ConfigKey<>(ENABLED_PROTOCOLS, ClientKeys.LIST, "TLSv1.2,TLSv1.3", "TLS versions to offer"),
            label(CIPHER_SUITES, "comma-separated cipher suites to offer; by default those that HTTP/2 allows"),
            choice(
                    MECHANISM,
                    MECHANISM_NAMES,
                    "PLAIN sends the user name and password, and OAUTHBEARER a token; gRPC has no SCRAM exchange, so"
                            + " only balsa doctor accepts SCRAM, for a Kafka listener"),
            choice(MECHANISMS, MECHANISM_NAMES, "librdkafka's name for sasl.mechanism"),
            label(
                    JAAS_CONFIG,
                    "Kafka's login module line: PlainLoginModule with username and password, or OAuthBearerLoginModule without options"),
            label(USERNAME, "user to log in as, with security.protocol=SASL_SSL or SASL_PLAINTEXT"),
            label(PASSWORD, "password of sasl.username"),
            label(PASSWORD_FILE, "file with the password; changes are picked up within a second"),
            label(TOKEN_FILE, "file with a JSON Web Token; changes are picked up within a second"),
            label(TOKEN_ENDPOINT_URL, "Kafka's name for the token file, as a file: URL"));

    static final List<String> NAMES = KEYS.stream().map(ConfigKey::name).toList();

    private SecurityOptions() {}

    /** One of the given upper-case words, in any case; the first is the default. */
    private static ConfigKey<String> choice(String name, List<String> words, String doc) {
        ConfigType<String> type = ConfigType.ofText(String.join(" or ", words), text -> {
            String word = text.toUpperCase(Locale.ROOT);
            if (!words.contains(word)) {
                throw new IllegalArgumentException("'" + text + "' is not supported");
            }
            return word;
        });
        return new ConfigKey<>(name, type, words.get(0), doc);
    }
}
