package dev.balsa.broker.security;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The certificates that one listener has in use.
 *
 * @param chain its own, followed by any intermediate CAs
 * @param trusted the CAs against which it validates the other side; may be empty
 */
public record ListenerCertificates(List<X509Certificate> chain, List<X509Certificate> trusted) {

    private static final Comparator<X509Certificate> BY_EXPIRY = Comparator.comparing(ListenerCertificates::expiryOf);

    public static Instant expiryOf(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }

    /**
     * Returns the certificates that the other side validates: the listener's own and its intermediate CAs. It omits
     * those that the file holds in vain, such as the predecessor of a renewed CA.
     */
    public List<X509Certificate> path() {
        List<X509Certificate> path = new ArrayList<>(List.of(chain.getFirst()));
        while (issuer(path.getLast(), trusted).isEmpty()) {
            Optional<X509Certificate> next =
                    issuer(path.getLast(), chain).filter(ca -> !path.contains(ca) && !isRoot(ca));
            if (next.isEmpty()) {
                break;
            }
            path.add(next.get());
        }
        return path;
    }

    /**
     * Returns the CAs whose expiry matters: the one at the end of the {@link #path}, if it is known, and the trusted
     * one that lasts longest. The others may be left over from a rotation.
     */
    public List<X509Certificate> authorities() {
        List<X509Certificate> path = path();
        return Stream.of(
                        issuer(path.getLast(), trusted).or(() -> issuer(path.getLast(), chain)),
                        trusted.stream().max(BY_EXPIRY))
                .flatMap(Optional::stream)
                .filter(ca -> !path.contains(ca))
                .distinct()
                .toList();
    }

    /** When the first certificate of the {@link #path} or the {@link #authorities} expires. */
    Instant expiry() {
        return expiryOf(Stream.concat(path().stream(), authorities().stream())
                .min(BY_EXPIRY)
                .orElseThrow());
    }

    /** Whether the key usage and the extended key usage allow a server to present the certificate. */
    public boolean isForServers() {
        try {
            List<String> usages = chain.getFirst().getExtendedKeyUsage();
            // Bit 0 is digitalSignature (RFC 8446, section 4.4.2.2).
            boolean[] keyUsage = chain.getFirst().getKeyUsage();
            return (keyUsage == null || keyUsage[0]) && (usages == null || usages.contains(PeerTrust.SERVER_AUTH));
        } catch (CertificateException _) {
            return false;
        }
    }

    static boolean isRoot(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    }

    static Optional<X509Certificate> issuer(X509Certificate certificate, List<X509Certificate> candidates) {
        return candidates.stream()
                .filter(ca -> ca.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())
                        && hasSigned(ca, certificate))
                .max(BY_EXPIRY);
    }

    private static boolean hasSigned(X509Certificate ca, X509Certificate certificate) {
        try {
            certificate.verify(ca.getPublicKey());
            return true;
        } catch (GeneralSecurityException _) {
            return false;
        }
    }
}
