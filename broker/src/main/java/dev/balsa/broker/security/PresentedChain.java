package dev.balsa.broker.security;

import dev.balsa.common.tls.Trust;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPublicKey;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Checks the certificates that a listener presents, like a client that trusts only their root CA. Immutable. */
public final class PresentedChain {
    /** The minimum of OpenSSL's security level 2, which is the default of common Linux distributions. */
    private static final int MIN_RSA_BITS = 2048;

    /** The result of the validation of a certification path (RFC 5280, section 6), apart from its dates. */
    public sealed interface Validation {
        record Valid() implements Validation {}

        /** @param issuer the name of the first CA that is neither presented nor a known root */
        record Incomplete(String issuer) implements Validation {}

        record Invalid(String cause) implements Validation {}
    }

    private final List<X509Certificate> presented;
    private final List<X509Certificate> path;

    /** @param presented the listener's certificate, followed by CAs in any order */
    public PresentedChain(List<X509Certificate> presented) {
        this.presented = presented;
        this.path = new ListenerCertificates(presented, List.of()).path();
    }

    /** The listener's certificate and the intermediate CAs that it needs, from the bottom up. */
    public List<X509Certificate> path() {
        return path;
    }

    /** @param known the CAs that this node trusts, on any listener; the JVM's public roots are known too */
    public Validation validate(List<X509Certificate> known) {
        X509Certificate last = path.getLast();
        if (ListenerCertificates.isRoot(last)) {
            return new Validation.Valid();
        }
        List<X509Certificate> roots = Stream.concat(presented.stream(), known.stream())
                .filter(ListenerCertificates::isRoot)
                .toList();
        // An organization may use an intermediate CA as its root, and give nothing above it to brokers or clients.
        boolean endsInTrustedCa =
                known.contains(last) && ListenerCertificates.issuer(last, known).isEmpty();
        return validateAgainst(roots)
                .or(() -> endsInTrustedCa
                        ? Optional.of(validate(path.subList(0, path.size() - 1), last))
                        : validateAgainst(publicRoots()))
                .orElseGet(() ->
                        new Validation.Incomplete(last.getIssuerX500Principal().getName()));
    }

    /** Describes what Java accepts, but OpenSSL does not, and so neither do kcat and other librdkafka clients. */
    public List<String> weaknesses() {
        List<String> found = new ArrayList<>();
        for (X509Certificate certificate : path) {
            String name =
                    "the certificate " + certificate.getSubjectX500Principal().getName();
            if (certificate.getPublicKey() instanceof RSAPublicKey key
                    && key.getModulus().bitLength() < MIN_RSA_BITS) {
                found.add(name + " has an RSA key of fewer than " + MIN_RSA_BITS + " bits");
            }
            if (!ListenerCertificates.isRoot(certificate)
                    && certificate.getSigAlgName().startsWith("SHA1with")) {
                found.add(name + " is signed with SHA-1");
            }
            if (!certificate.equals(path.getFirst()) && !mayIssueToServers(certificate)) {
                found.add(name + " is a CA whose extended key usage lacks serverAuth");
            }
        }
        return found;
    }

    /** Stops at the first root, because a cross-signed one may be followed by an older root that is unknown. */
    private Optional<Validation> validateAgainst(List<X509Certificate> roots) {
        for (int length = 1; length <= path.size(); length++) {
            Optional<X509Certificate> root = ListenerCertificates.issuer(path.get(length - 1), roots);
            if (root.isPresent()) {
                return Optional.of(validate(path.subList(0, length), root.get()));
            }
        }
        return Optional.empty();
    }

    private static Validation validate(List<X509Certificate> path, X509Certificate root) {
        try {
            var parameters = new PKIXParameters(Set.of(new TrustAnchor(root, null)));
            parameters.setRevocationEnabled(false);
            // The caller reports wrong dates, which would hide other defects here.
            path.stream()
                    .map(X509Certificate::getNotBefore)
                    .max(Date::compareTo)
                    .ifPresent(parameters::setDate);
            CertPathValidator.getInstance("PKIX")
                    .validate(CertificateFactory.getInstance("X.509").generateCertPath(path), parameters);
            return new Validation.Valid();
        } catch (CertPathValidatorException e) {
            return e.getReason() == BasicReason.EXPIRED
                    ? new Validation.Valid()
                    : new Validation.Invalid(String.valueOf(e.getMessage()));
        } catch (GeneralSecurityException e) {
            return new Validation.Invalid(String.valueOf(e.getMessage()));
        }
    }

    private static boolean mayIssueToServers(X509Certificate ca) {
        try {
            List<String> usages = ca.getExtendedKeyUsage();
            return usages == null || usages.contains(PeerTrust.SERVER_AUTH);
        } catch (CertificateParsingException _) {
            return false;
        }
    }

    private static List<X509Certificate> publicRoots() {
        try {
            return List.of(Trust.of((KeyStore) null).getAcceptedIssuers());
        } catch (GeneralSecurityException _) {
            // The chain then counts as incomplete, which appending its root corrects.
            return List.of();
        }
    }
}
