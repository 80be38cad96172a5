package dev.balsa.broker.security;

import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.ListenerKeys;
import dev.balsa.broker.config.PrincipalRules;
import dev.balsa.broker.config.SecurityProtocol;
import dev.balsa.broker.config.TlsKeys;
import java.net.URL;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * TLS and authentication of one client listener.
 *
 * @param tls null for plaintext
 * @param saslMechanisms those that are offered to Kafka clients
 * @param requiresCertificate whether a client needs a valid certificate, even if it logs in otherwise
 * @param jwt null unless tokens are accepted
 */
public record ListenerSecuritySettings(
        @Nullable Tls tls,
        Set<AuthenticationMethod> methods,
        Set<String> saslMechanisms,
        boolean requiresCertificate,
        @Nullable Jwt jwt) {
    /**
     * @param clientCa null if there is none
     * @param principalRules null if a client is known by the common name of its certificate
     * @param servesPlaintext whether the port also serves anonymous clients without TLS, which only HTTP can
     */
    public record Tls(
            Path certificate,
            Path key,
            @Nullable Path clientCa,
            @Nullable PrincipalRules principalRules,
            boolean servesPlaintext) {
        List<Path> files() {
            return Stream.concat(Stream.of(certificate, key), Stream.ofNullable(clientCa))
                    .toList();
        }
    }

    public record Jwt(URL keys, String issuer, String audience, String principalClaim, String principalPrefix) {}

    static ListenerSecuritySettings of(ListenerConfig listener, List<String> problems) {
        return new ListenerSecurityResolver(
                        listener.name(),
                        listener.securityProtocol(),
                        listener.hasImpliedSecurity(),
                        listener.options(),
                        problems)
                .resolve(true);
    }

    /** @param problems receives the conflicts; the result is valid only if there are none */
    public static ListenerSecuritySettings ofHttp(BrokerConfig config, List<String> problems) {
        BrokerConfig options = config.forListener(ListenerConfig.HTTP);
        SecurityProtocol chosen = config.get(ListenerKeys.SECURITY_PROTOCOLS).get("HTTP");
        return new ListenerSecurityResolver(
                        "HTTP",
                        chosen == null ? SecurityProtocol.impliedBy(options) : chosen,
                        chosen == null,
                        options,
                        problems)
                .resolve(config.get(TlsKeys.HTTP_ENABLE));
    }

    /** Whether a client without credentials is served. */
    public boolean allowsAnonymous() {
        return methods.contains(AuthenticationMethod.ANONYMOUS);
    }

    /** Whether clients may send a password or token that others on the network can read. SCRAM sends neither. */
    public boolean exposesSecrets(boolean speaksKafka) {
        return tls == null
                && (speaksKafka
                        ? saslMechanisms.stream().anyMatch(mechanism -> !mechanism.startsWith("SCRAM"))
                        : methods.stream().anyMatch(AuthenticationMethod::usesSasl));
    }

    /** Whether a client with neither TLS nor credentials is served. */
    public boolean isOpen() {
        return tls == null ? allowsAnonymous() : tls.servesPlaintext();
    }

    /** Describes a listener on which no client can log in, whatever its credentials. */
    Optional<LoginFault> checkMethods(String name) {
        boolean needsCertificate = requiresCertificate || methods.equals(Set.of(AuthenticationMethod.CERTIFICATE));
        return tls == null && needsCertificate
                ? Optional.of(LoginFault.impossible("no client can log in on the listener " + name
                        + ", which needs a certificate but has no TLS; remove http.ssl.enable, or accept password or"
                        + " jwt without requiring a certificate"))
                : Optional.empty();
    }

    /** Describes a file of client CAs that holds none, such as the broker's own certificate. */
    Optional<LoginFault> checkAuthorities(String name, List<X509Certificate> trusted) {
        // A certificate of version 1 has no extensions, and may be a root.
        return wantsCertificate()
                        && trusted.stream().noneMatch(ca -> ca.getBasicConstraints() >= 0 || ca.getVersion() == 1)
                ? Optional.of(LoginFault.impossible("ssl.ca.location of the listener " + name
                        + " holds no CA, so only the very certificates in it can log in; add the CA of the clients"))
                : Optional.empty();
    }

    /** Whether the TLS handshake asks for a client certificate. */
    public boolean wantsCertificate() {
        return requiresCertificate || methods.contains(AuthenticationMethod.CERTIFICATE);
    }
}
