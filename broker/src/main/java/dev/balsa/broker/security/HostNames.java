package dev.balsa.broker.security;

import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Compares certificates with the hosts that clients dial, as RFC 6125 describes. */
public final class HostNames {

    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;

    private HostNames() {}

    /** Whether a client that verifies host names accepts the certificate for this name or address. Uses no DNS. */
    public static boolean matches(X509Certificate certificate, String host) {
        Optional<InetAddress> address = literal(host);
        if (address.isPresent()) {
            return names(certificate, IP_ADDRESS).stream()
                    .map(HostNames::literal)
                    .anyMatch(address::equals);
        }
        String name = host.replaceFirst("[.]$", "");
        String wildcard = name.replaceFirst("^[^.]+[.]", "*.");
        List<String> names = names(certificate, DNS_NAME);
        return (names.isEmpty() ? List.of(CommonName.of(certificate)) : names)
                .stream().anyMatch(listed -> listed.equalsIgnoreCase(name) || listed.equalsIgnoreCase(wildcard));
    }

    /** Returns the address that a host spells out; empty for a name. */
    public static Optional<InetAddress> literal(String host) {
        try {
            return Optional.of(InetAddress.ofLiteral(host));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    private static List<String> names(X509Certificate certificate, int type) {
        try {
            return Stream.ofNullable(certificate.getSubjectAlternativeNames())
                    .flatMap(Collection::stream)
                    .filter(name -> name.getFirst().equals(type))
                    .map(name -> String.valueOf(name.get(1)))
                    .toList();
        } catch (CertificateParsingException _) {
            return List.of();
        }
    }
}
