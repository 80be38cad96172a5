package dev.balsa.client.config;

import static dev.balsa.client.config.SecurityOptions.JAAS_CONFIG;
import static dev.balsa.client.config.SecurityOptions.MECHANISM;
import static dev.balsa.client.config.SecurityOptions.MECHANISMS;
import static dev.balsa.client.config.SecurityOptions.SECURITY_PROTOCOL;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.Suggestion;
import java.io.IOException;
import java.io.Reader;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Rejects security options that a client of Balsa or Kafka would ignore, and so be less secure than its configuration
 * says. No error quotes a value, which may be a secret.
 */
public final class SecurityRules {
    private static final Pattern FAMILY = Pattern.compile("(enable[.])?(ssl|tls|sasl|security)([.].*)?");

    /** The options whose absence is not noticed, so that a misspelled name must be. */
    private static final List<String> PROTECTIONS = SecurityOptions.KEYS.stream()
            .map(ConfigKey::name)
            .filter(name -> !name.startsWith("sasl.") || name.equals(MECHANISM) || name.equals(JAAS_CONFIG))
            .toList();

    /** The options of one kind of client for which another kind has a name. */
    private static final Map<String, String> EQUIVALENTS = Map.ofEntries(
            Map.entry("ssl.ca.pem", SecurityOptions.TRUSTSTORE_CERTIFICATES),
            Map.entry("ssl.certificate.pem", SecurityOptions.KEYSTORE_CERTIFICATE_CHAIN),
            Map.entry("ssl.key.pem", SecurityOptions.KEYSTORE_KEY),
            Map.entry(SecurityOptions.CA_LOCATION, SecurityOptions.TRUSTSTORE_LOCATION),
            Map.entry(SecurityOptions.CERTIFICATE_LOCATION, SecurityOptions.KEYSTORE_LOCATION),
            Map.entry(SecurityOptions.KEY_LOCATION, SecurityOptions.KEYSTORE_LOCATION),
            Map.entry(SecurityOptions.USERNAME, JAAS_CONFIG),
            Map.entry(SecurityOptions.PASSWORD, JAAS_CONFIG),
            Map.entry(SecurityOptions.PASSWORD_FILE, JAAS_CONFIG));

    /** Options that the clients lack, with the values that ask for what they do anyway. */
    private static final Map<String, Set<String>> HARMLESS = Map.of(
            "ssl.protocol", Set.of("tls", "tlsv1.2", "tlsv1.3"),
            "ssl.keymanager.algorithm", Set.of("sunx509", "pkix"),
            "ssl.trustmanager.algorithm", Set.of("pkix"),
            "enable.ssl.certificate.verification", Set.of("true"));

    private SecurityRules() {}

    /** Whether a name is that of a security option of any client, in any spelling, or close to one. */
    public static boolean isSecurityOption(String name) {
        String normal = normalize(name);
        return FAMILY.matcher(normal).matches()
                || Suggestion.closest(normal, PROTECTIONS).isPresent()
                || prefixed(normal).isPresent();
    }

    /** Whether a protocol, in any case, leaves an option unused. */
    public static boolean isUnused(String name, String protocol) {
        String word = protocol.strip().toUpperCase(Locale.ROOT);
        return (name.startsWith("ssl.") && !word.endsWith("SSL"))
                || (name.startsWith("sasl.") && !word.startsWith("SASL"));
    }

    /**
     * Checks that a client will use every security option that is not empty.
     *
     * @param known the names of the client's options
     * @throws ConfigException if one is unknown, or does not fit {@code security.protocol}
     */
    public static void check(Map<String, ?> options, Collection<String> known) {
        List<String> set = options.keySet().stream()
                .filter(name -> !text(options.get(name)).isEmpty())
                .filter(name -> !HARMLESS.getOrDefault(name, Set.of())
                        .contains(text(options.get(name)).toLowerCase(Locale.ROOT)))
                .sorted()
                .toList();
        for (String name : set) {
            if (!known.contains(name) && isSecurityOption(name)) {
                checkUnknown(name, set, known);
            }
        }
        String protocol = set.contains(SECURITY_PROTOCOL) ? text(options.get(SECURITY_PROTOCOL)) : "PLAINTEXT";
        for (String name : set) {
            if (known.contains(name) && isUnused(name, protocol)) {
                throw new ConfigException("option " + name + " has no effect with security.protocol=" + protocol
                        + "; set security.protocol to " + (name.startsWith("ssl.") ? "SSL or SASL_SSL" : "SASL_SSL")
                        + ", or remove the option");
            }
        }
    }

    /** @throws ConfigException if a list of brokers has credentials, as a URL may */
    public static void checkNoCredentials(String servers) {
        if (servers.matches("(?s).*[@?#].*")) {
            throw new ConfigException(
                    "bootstrap.servers must not hold credentials; use host:port, and set them with the security options");
        }
    }

    /** Whether the scheme or listener name before an address stands for TLS. */
    public static boolean suggestsTls(String scheme) {
        return scheme.matches("(?i).*(ssl|tls|https|grpcs).*");
    }

    private static void checkUnknown(String name, List<String> set, Collection<String> known) {
        String normal = normalize(name);
        Optional<String> meant =
                prefixed(normal).filter(unused -> !FAMILY.matcher(normal).matches());
        if (meant.isPresent() && set.contains(meant.get())) {
            // The client has its own value, so this one is for a plug-in.
            return;
        }
        String remedy = meant.or(
                        () -> Optional.ofNullable(EQUIVALENTS.get(normal)).filter(unused -> !known.contains(normal)))
                .or(() -> Suggestion.closest(normal, known))
                .map(own -> "did you mean " + own + "?")
                .orElse("remove it, and see the client's security options for an alternative");
        throw new ConfigException("security option '" + name + "' is unknown or not supported; " + remedy);
    }

    /** Frameworks put a prefix before the options that they pass on, as in {@code producer.security.protocol}. */
    private static Optional<String> prefixed(String normal) {
        if (normal.endsWith("." + SECURITY_PROTOCOL)) {
            return Optional.of(SECURITY_PROTOCOL);
        }
        return normal.endsWith("." + MECHANISM) || normal.endsWith("." + MECHANISMS)
                ? Optional.of(MECHANISM)
                : Optional.empty();
    }

    private static String normalize(String name) {
        return name.strip()
                .replaceAll("(?<=[a-z])(?=[A-Z])|[_-]", ".")
                .replaceFirst("^[^\\x21-\\x7e]+", "")
                .toLowerCase(Locale.ROOT);
    }

    private static String text(@Nullable Object value) {
        return value == null || (value instanceof Collection<?> items && items.isEmpty())
                ? ""
                : value.toString().strip();
    }

    /**
     * Reads a properties file of client options.
     *
     * @param file names the file in errors
     * @throws ConfigException if it has two values for a security option, of which {@link Properties} keeps the last
     */
    public static Map<String, String> load(Reader in, Object file) throws IOException {
        Map<String, String> options = new LinkedHashMap<>();
        new Properties() {
            private static final long serialVersionUID = 1L;

            @Override
            public synchronized @Nullable Object put(Object key, Object value) {
                String earlier = options.put(key.toString(), value.toString());
                if (earlier != null && !earlier.equals(value) && isSecurityOption(key.toString())) {
                    throw new ConfigException(file + " sets " + key + " to two values; remove one of them");
                }
                return earlier;
            }
        }.load(in);
        return options;
    }
}
