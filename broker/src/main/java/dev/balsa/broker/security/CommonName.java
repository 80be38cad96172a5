package dev.balsa.broker.security;

import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/** Extracts the name by which a certificate is known in ACLs and options. */
final class CommonName {
    private CommonName() {}

    /** Returns the most specific CN of the subject, or the whole subject (RFC 2253) if it has none. */
    static String of(X509Certificate certificate) {
        String subject = certificate.getSubjectX500Principal().getName();
        return in(subject).orElse(subject);
    }

    /** Returns the most specific CN; empty if the text has none, or is no subject. */
    static Optional<String> in(String subject) {
        try {
            for (Rdn part : new LdapName(subject).getRdns().reversed()) {
                if (part.getType().equalsIgnoreCase("CN") && part.getValue() instanceof String name) {
                    return Optional.of(name);
                }
            }
            return Optional.empty();
        } catch (InvalidNameException | IllegalArgumentException | IndexOutOfBoundsException malformed) {
            return Optional.empty();
        }
    }
}
