package dev.balsa.broker.security;

import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.TlsKeys;
import dev.balsa.common.config.ConfigKey;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The options for TLS and authentication, checked against each other.
 *
 * @param tls null if the listeners use plaintext
 * @param jwt null unless tokens are accepted
 */
public record SecuritySettings(
        @Nullable Tls tls,
        Set<AuthenticationMethod> methods,
        @Nullable Jwt jwt) {
    /** @param clientCa null if there is none */
    public record Tls(
            Path certificate,
            Path key,
            @Nullable Path clientCa,
            Path peerCertificate,
            Path peerKey,
            Path peerCa,
            Set<String> peerNames,
            boolean coversHttp,
            int reloadIntervalMs) {
        List<Path> files() {
            return Stream.concat(
                            Stream.of(certificate, key, peerCertificate, peerKey, peerCa), Stream.ofNullable(clientCa))
                    .distinct()
                    .toList();
        }
    }

    public record Jwt(URL keys, String issuer, String audience, String principalClaim) {}

    /** @param problems receives the conflicts; the result is valid only if there are none */
    public static SecuritySettings of(BrokerConfig config, List<String> problems) {
        Set<AuthenticationMethod> methods = Set.copyOf(config.get(TlsKeys.METHODS));
        if (methods.isEmpty()) {
            problems.add("authentication.methods is empty; name at least one method, or anonymous");
        } else if (!methods.equals(Set.of(AuthenticationMethod.ANONYMOUS))
                && config.get(TlsKeys.CERTIFICATE).isEmpty()) {
            problems.add("authentication.methods needs TLS; set ssl.certificate.location");
        }
        if (methods.contains(AuthenticationMethod.CERTIFICATE)
                && config.get(TlsKeys.CLIENT_CA).isEmpty()) {
            problems.add("authentication.methods names certificate; set ssl.ca.location to the CAs of the clients");
        }
        return new SecuritySettings(
                tls(config, problems),
                methods,
                methods.contains(AuthenticationMethod.JWT) ? jwt(config, problems) : null);
    }

    private static @Nullable Tls tls(BrokerConfig config, List<String> problems) {
        requireWith(config, TlsKeys.CERTIFICATE, List.of(TlsKeys.KEY, TlsKeys.PEER_CA), problems);
        requireWith(config, TlsKeys.PEER_CERTIFICATE, List.of(TlsKeys.PEER_KEY, TlsKeys.CERTIFICATE), problems);
        requireWith(config, TlsKeys.PEER_KEY, List.of(TlsKeys.PEER_CERTIFICATE), problems);
        for (ConfigKey<Optional<Path>> key : List.of(TlsKeys.KEY, TlsKeys.CLIENT_CA, TlsKeys.PEER_CA)) {
            requireWith(config, key, List.of(TlsKeys.CERTIFICATE), problems);
        }
        Path certificate = config.get(TlsKeys.CERTIFICATE).orElse(null);
        Path key = config.get(TlsKeys.KEY).orElse(null);
        Path peerCa = config.get(TlsKeys.PEER_CA).orElse(null);
        if (certificate == null || key == null || peerCa == null) {
            return null;
        }
        return new Tls(
                certificate,
                key,
                config.get(TlsKeys.CLIENT_CA).orElse(null),
                config.get(TlsKeys.PEER_CERTIFICATE).orElse(certificate),
                config.get(TlsKeys.PEER_KEY).orElse(key),
                peerCa,
                Set.copyOf(config.get(TlsKeys.PEER_NAMES)),
                config.get(TlsKeys.HTTP_ENABLE),
                config.get(TlsKeys.RELOAD_INTERVAL_MS));
    }

    private static void requireWith(
            BrokerConfig config,
            ConfigKey<Optional<Path>> key,
            List<ConfigKey<Optional<Path>>> needed,
            List<String> problems) {
        for (ConfigKey<Optional<Path>> other : needed) {
            if (config.get(key).isPresent() && config.get(other).isEmpty()) {
                problems.add(key.name() + " is set, but " + other.name() + " is not; set both");
            }
        }
    }

    private static @Nullable Jwt jwt(BrokerConfig config, List<String> problems) {
        for (ConfigKey<String> key : List.of(TlsKeys.JWT_ISSUER, TlsKeys.JWT_AUDIENCE, TlsKeys.JWT_PRINCIPAL_CLAIM)) {
            if (config.get(key).isEmpty()) {
                problems.add("authentication.methods names jwt; set " + key.name());
            }
        }
        String keys = config.get(TlsKeys.JWKS_URL);
        if (!keys.startsWith("https:") && !keys.startsWith("file:")) {
            problems.add("authentication.methods names jwt; set jwt.jwks.url to an https: or file: URL");
            return null;
        }
        try {
            return new Jwt(
                    URI.create(keys).toURL(),
                    config.get(TlsKeys.JWT_ISSUER),
                    config.get(TlsKeys.JWT_AUDIENCE),
                    config.get(TlsKeys.JWT_PRINCIPAL_CLAIM));
        } catch (MalformedURLException | IllegalArgumentException e) {
            problems.add("jwt.jwks.url is malformed: " + e.getMessage());
            return null;
        }
    }

    /** Whether a client without credentials is served. */
    public boolean allowsAnonymous() {
        return methods.contains(AuthenticationMethod.ANONYMOUS);
    }
}
