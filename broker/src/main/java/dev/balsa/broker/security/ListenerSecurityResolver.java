package dev.balsa.broker.security;

import static dev.balsa.broker.config.AuthenticationMethod.ANONYMOUS;
import static dev.balsa.broker.config.AuthenticationMethod.CERTIFICATE;
import static dev.balsa.broker.config.AuthenticationMethod.JWT;
import static dev.balsa.broker.config.AuthenticationMethod.PASSWORD;

import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.ListenerKeys;
import dev.balsa.broker.config.SecurityProtocol;
import dev.balsa.broker.config.TlsKeys;
import dev.balsa.broker.security.ListenerSecuritySettings.Jwt;
import dev.balsa.broker.security.ListenerSecuritySettings.Tls;
import dev.balsa.common.config.ConfigKey;
import java.net.MalformedURLException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Works out what one listener accepts. Options that leave this in doubt are an error, never a reason to accept more.
 *
 * @param isImplied whether the protocol follows from the options, so that all of {@code authentication.methods} apply
 * @param config with the overrides of the listener
 */
record ListenerSecurityResolver(
        String name, SecurityProtocol protocol, boolean isImplied, BrokerConfig config, List<String> problems) {
    private static final Map<String, AuthenticationMethod> MECHANISMS =
            Map.of("PLAIN", PASSWORD, "SCRAM-SHA-256", PASSWORD, "SCRAM-SHA-512", PASSWORD, "OAUTHBEARER", JWT);

    /** @param terminatesTls false if a proxy in front of the listener does */
    ListenerSecuritySettings resolve(boolean terminatesTls) {
        // As in Kafka, the general ssl.client.auth does not apply to SASL_SSL listeners.
        boolean appliesClientAuth =
                isImplied || protocol == SecurityProtocol.SSL || config.isSetFor(name, TlsKeys.CLIENT_AUTH);
        String clientAuth = appliesClientAuth ? config.get(TlsKeys.CLIENT_AUTH) : "none";
        Set<AuthenticationMethod> methods = methods(clientAuth);
        List<String> enabled = config.get(TlsKeys.SASL_MECHANISMS);
        Set<String> mechanisms = MECHANISMS.entrySet().stream()
                .filter(mechanism -> methods.contains(mechanism.getValue()))
                .map(Map.Entry::getKey)
                .filter(mechanism -> enabled.isEmpty() || enabled.contains(mechanism))
                .collect(Collectors.toUnmodifiableSet());
        Tls tls = tls();
        var settings = new ListenerSecuritySettings(
                terminatesTls ? tls : null,
                Set.copyOf(methods),
                mechanisms,
                clientAuth.equals("required"),
                methods.contains(JWT) ? jwt() : null);
        check(settings);
        return settings;
    }

    private Set<AuthenticationMethod> methods(String clientAuth) {
        Set<AuthenticationMethod> methods = new TreeSet<>(config.get(TlsKeys.METHODS));
        if (!isImplied && !config.isSetFor(name, TlsKeys.METHODS)) {
            fitToProtocol(methods);
        }
        if (protocol == SecurityProtocol.SSL && !clientAuth.equals("none")) {
            methods.add(CERTIFICATE);
        }
        if (clientAuth.equals("required")) {
            methods.removeIf(method -> method == ANONYMOUS || (method == CERTIFICATE && protocol.usesSasl()));
        }
        return methods;
    }

    /** Narrows the general methods to those of this listener. */
    private void fitToProtocol(Set<AuthenticationMethod> methods) {
        if (protocol == SecurityProtocol.PLAINTEXT || config.isSetFor(name, TlsKeys.CLIENT_AUTH)) {
            methods.remove(CERTIFICATE);
            methods.add(ANONYMOUS);
        }
        List<String> mechanisms = config.get(TlsKeys.SASL_MECHANISMS);
        if (!protocol.usesSasl() || !mechanisms.isEmpty()) {
            methods.removeIf(AuthenticationMethod::usesSasl);
        }
        if (protocol.usesSasl()) {
            mechanisms.forEach(mechanism -> methods.add(MECHANISMS.get(mechanism)));
            methods.removeIf(method -> method == ANONYMOUS || (method == CERTIFICATE && !protocol.usesTls()));
            if (!methods.contains(JWT)) {
                methods.add(PASSWORD);
            }
        }
    }

    private void check(ListenerSecuritySettings settings) {
        String methods = option(TlsKeys.METHODS);
        String listener = "the listener " + name + " is " + protocol;
        boolean hasLogins = settings.methods().stream().anyMatch(AuthenticationMethod::usesSasl);
        if (config.get(TlsKeys.METHODS).isEmpty()) {
            problems.add(methods + " is empty; name at least one method, or anonymous");
        } else if (settings.wantsCertificate() && !protocol.usesTls()) {
            problems.add(listener
                    + ", but a client certificate needs TLS; set ssl.certificate.location and make it SSL,"
                    + " or correct " + (settings.requiresCertificate() ? option(TlsKeys.CLIENT_AUTH) : methods));
        } else if (hasLogins && isImplied && !protocol.usesTls()) {
            problems.add(methods + " needs TLS on the listener " + name + "; set ssl.certificate.location, or add "
                    + name + ":SASL_PLAINTEXT to listener.security.protocol.map");
        } else if (hasLogins && !protocol.usesSasl()) {
            problems.add(listener + ", but " + methods + " names password or jwt; make it SASL_" + protocol
                    + " in listener.security.protocol.map");
        } else if (!protocol.usesSasl()
                && config.isSetFor(name, TlsKeys.SASL_MECHANISMS)
                && !config.get(TlsKeys.SASL_MECHANISMS).isEmpty()) {
            problems.add(listener + ", but " + option(TlsKeys.SASL_MECHANISMS) + " is set; make it SASL_" + protocol
                    + " in listener.security.protocol.map");
        } else if (protocol.usesSasl() && settings.saslMechanisms().isEmpty()) {
            problems.add(listener + ", but " + methods + " allows none of " + option(TlsKeys.SASL_MECHANISMS)
                    + "; name password for PLAIN and SCRAM, or jwt for OAUTHBEARER");
        } else if (settings.methods().isEmpty()) {
            problems.add(listener + ", which fits none of " + methods + "; make it SASL_SSL, or set "
                    + ListenerKeys.prefixed(name, TlsKeys.METHODS) + " to certificate or anonymous");
        }
        if (settings.methods().contains(CERTIFICATE)
                && config.get(TlsKeys.PRINCIPAL_RULES)
                        .filter(rules -> rules.names().isEmpty())
                        .isPresent()) {
            problems.add(
                    option(TlsKeys.PRINCIPAL_RULES) + " gives no certificate a name, so none can log in; add a rule"
                            + " with a replacement, or DEFAULT");
        }
        if (settings.wantsCertificate() && config.get(TlsKeys.CLIENT_CA).isEmpty()) {
            problems.add("the listener " + name + " accepts certificates; set " + option(TlsKeys.CLIENT_CA)
                    + " to the CAs of the clients");
        }
    }

    private @Nullable Tls tls() {
        Optional<Path> certificate = config.get(TlsKeys.CERTIFICATE);
        Optional<Path> key = config.get(TlsKeys.KEY);
        if (protocol.usesTls() && certificate.isPresent() && key.isPresent()) {
            return new Tls(
                    certificate.get(),
                    key.get(),
                    config.get(TlsKeys.CLIENT_CA).orElse(null),
                    config.get(TlsKeys.PRINCIPAL_RULES).orElse(null),
                    name.equalsIgnoreCase(ListenerConfig.HTTP) && config.get(TlsKeys.HTTP_PLAINTEXT_ENABLE));
        }
        if (protocol.usesTls()) {
            problems.add("the listener " + name + " is " + protocol + "; set " + option(TlsKeys.CERTIFICATE) + " and "
                    + option(TlsKeys.KEY));
        } else if (isImplied) {
            SecuritySettings.requireWith(config, TlsKeys.KEY, List.of(TlsKeys.CERTIFICATE), problems);
            SecuritySettings.requireWith(config, TlsKeys.CLIENT_CA, List.of(TlsKeys.CERTIFICATE), problems);
        } else if (certificate.isPresent() && config.isSetFor(name, TlsKeys.CERTIFICATE)) {
            problems.add(option(TlsKeys.CERTIFICATE) + " is set, but the listener is " + protocol
                    + "; make it SSL or SASL_SSL in listener.security.protocol.map");
        }
        return null;
    }

    private @Nullable Jwt jwt() {
        for (ConfigKey<String> key : List.of(TlsKeys.JWT_ISSUER, TlsKeys.JWT_AUDIENCE, TlsKeys.JWT_PRINCIPAL_CLAIM)) {
            if (config.get(key).isEmpty()) {
                problems.add("the listener " + name + " accepts tokens; set " + option(key));
            }
        }
        String keys = config.get(TlsKeys.JWKS_URL);
        if (!keys.startsWith("https:") && !keys.startsWith("file:")) {
            problems.add("the listener " + name + " accepts tokens; set " + option(TlsKeys.JWKS_URL)
                    + " to an https: or file: URL");
            return null;
        }
        try {
            return new Jwt(
                    URI.create(keys).toURL(),
                    config.get(TlsKeys.JWT_ISSUER),
                    config.get(TlsKeys.JWT_AUDIENCE),
                    config.get(TlsKeys.JWT_PRINCIPAL_CLAIM),
                    config.get(TlsKeys.JWT_PRINCIPAL_PREFIX));
        } catch (MalformedURLException | IllegalArgumentException e) {
            problems.add(option(TlsKeys.JWKS_URL) + " is malformed: " + e.getMessage());
            return null;
        }
    }

    /** Returns the name of the option that decides for this listener. */
    private String option(ConfigKey<?> key) {
        return config.isSetFor(name, key) ? ListenerKeys.prefixed(name, key) : key.name();
    }
}
