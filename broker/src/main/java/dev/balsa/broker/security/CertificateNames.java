package dev.balsa.broker.security;

import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.SecurityImage;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds principals that name a certificate by its whole subject, as Kafka does by default, although this node names it
 * by its common name. An ACL, even one that denies, or a quota for such a principal would silently never apply.
 *
 * @param usesCommonNames whether some listeners accept certificates, and none of them has mapping rules
 */
public record CertificateNames(boolean usesCommonNames) {
    public static CertificateNames of(Collection<ListenerSecuritySettings> listeners) {
        List<ListenerSecuritySettings.Tls> accepting = listeners.stream()
                .filter(listener -> listener.methods().contains(AuthenticationMethod.CERTIFICATE))
                .flatMap(listener -> Stream.ofNullable(listener.tls()))
                .toList();
        return new CertificateNames(
                !accepting.isEmpty() && accepting.stream().allMatch(tls -> tls.principalRules() == null));
    }

    /** Describes the first such principal among these entries, with a remedy. Users with a password are exempt. */
    public Optional<String> findMismatch(List<Acl> acls, List<Quota> quotas, SecurityImage security) {
        return Stream.concat(
                        acls.stream().map(acl -> new Principal(acl.principal(), 0).userName()),
                        quotas.stream()
                                .filter(quota -> !quota.values().isEmpty())
                                .flatMap(quota ->
                                        Stream.ofNullable(quota.entity().user())))
                .flatMap(user ->
                        commonName(user)
                                .filter(_ -> security.user(user) == null)
                                .map(name -> advice(user, name))
                                .stream())
                .findFirst();
    }

    /** A subject may be listed beside its common name, to prepare a change of the rules. */
    void checkSuperUsers(List<String> principals, List<String> problems) {
        for (String principal : principals) {
            String user = new Principal(principal, 0).userName();
            commonName(user)
                    .filter(name -> !principals.contains(Principal.USER_PREFIX + name))
                    .ifPresent(name -> problems.add("super.users: " + advice(user, name)));
        }
    }

    private Optional<String> commonName(String user) {
        return usesCommonNames && user.contains("=") ? CommonName.in(Printable.of(user)) : Optional.empty();
    }

    private static String advice(String user, String commonName) {
        return "User:" + Printable.of(user)
                + " matches no certificate, because the brokers name one by its common name; use User:"
                + Printable.of(commonName)
                + ", or set ssl.principal.mapping.rules=DEFAULT to use whole subjects as Kafka does";
    }
}
