package dev.balsa.broker.server;

import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ListenerKeys;
import dev.balsa.broker.config.NameRange;
import dev.balsa.broker.config.PrincipalRules;
import dev.balsa.broker.config.TlsKeys;
import dev.balsa.broker.security.SecuritySettings;
import dev.balsa.common.config.ConfigKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds issuers of certificates or tokens that can name the users of another. Principals belong to the cluster, so an
 * issuer that only some listeners trust needs a range of names. Those of the general options are the operator's own.
 */
final class SharedNames {
    private static final List<ConfigKey<?>> CERTIFICATE_ISSUER = List.of(TlsKeys.CLIENT_CA);
    private static final List<ConfigKey<?>> TOKEN_ISSUER =
            List.of(TlsKeys.JWKS_URL, TlsKeys.JWT_ISSUER, TlsKeys.JWT_PRINCIPAL_CLAIM);

    /**
     * @param options those that identify the issuer
     * @param naming the option that restricts its names
     */
    private record Issuer(
            String listener,
            BrokerConfig config,
            List<ConfigKey<?>> options,
            ConfigKey<?> naming,
            List<NameRange> names) {
        Optional<ConfigKey<?>> difference(BrokerConfig other) {
            return options.stream()
                    .filter(option -> !config.text(option).equals(other.text(option)))
                    .findFirst();
        }

        boolean canNameUsersOf(Issuer other) {
            return (!options.equals(other.options) || difference(other.config).isPresent())
                    && names.stream().anyMatch(own -> other.names.stream().anyMatch(own::contains));
        }
    }

    private SharedNames() {}

    static List<String> warnings(BrokerConfig config, SecuritySettings security) {
        List<Issuer> issuers = new ArrayList<>();
        for (String listener : security.listeners().keySet()) {
            Set<AuthenticationMethod> methods = security.listener(listener).methods();
            BrokerConfig own = config.forListener(listener);
            if (methods.contains(AuthenticationMethod.CERTIFICATE)) {
                List<NameRange> names = own.get(TlsKeys.PRINCIPAL_RULES)
                        .map(PrincipalRules::names)
                        .orElse(List.of(NameRange.ALL));
                issuers.add(new Issuer(listener, own, CERTIFICATE_ISSUER, TlsKeys.PRINCIPAL_RULES, names));
            }
            if (methods.contains(AuthenticationMethod.JWT)) {
                var names = new NameRange(own.get(TlsKeys.JWT_PRINCIPAL_PREFIX), "");
                issuers.add(new Issuer(listener, own, TOKEN_ISSUER, TlsKeys.JWT_PRINCIPAL_PREFIX, List.of(names)));
            }
        }
        List<String> warnings = new ArrayList<>();
        for (Issuer issuer : issuers) {
            issuer.difference(config)
                    .ifPresent(option -> victims(issuer, issuers)
                            .ifPresent(victims -> warnings.add("SHARED NAMES: the issuer in "
                                    + ListenerKeys.prefixed(issuer.listener(), option) + " can name " + victims
                                    + "; if it must not, give all its names a prefix of their own in "
                                    + ListenerKeys.prefixed(issuer.listener(), issuer.naming()))));
        }
        return warnings;
    }

    private static Optional<String> victims(Issuer issuer, List<Issuer> all) {
        return issuer.names().contains(NameRange.ALL)
                ? Optional.of("any user, even a super user")
                : all.stream()
                        .filter(issuer::canNameUsersOf)
                        .findFirst()
                        .map(other -> "the users of another issuer on the listener " + other.listener());
    }
}
