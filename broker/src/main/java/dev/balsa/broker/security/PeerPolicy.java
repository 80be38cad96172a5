package dev.balsa.broker.security;

import dev.balsa.common.tls.HandshakeErrors;
import dev.balsa.common.tls.Trust;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import javax.net.ssl.X509TrustManager;

/**
 * Which certificates a broker accepts as those of its peers.
 *
 * @param clientCas of all its client listeners
 * @param names the value of {@code peer.ssl.allowed.names}
 */
public record PeerPolicy(List<X509Certificate> peerCas, List<X509Certificate> clientCas, Set<String> names) {

    /**
     * @param cause completes a sentence that begins with "the certificate"
     * @param needsRestart whether it is the allowed names that have to change, which are not reloaded
     */
    public record Rejection(String cause, boolean needsRestart) {}

    PeerTrust trust(Consumer<String> onRejected) throws IOException {
        return new PeerTrust(Trust.of(peerCas), clientCas.isEmpty() ? null : Trust.of(clientCas), names, onRejected);
    }

    /** Validates a chain as a handshake would. It disregards the host name, and a chain that is not valid now. */
    public Optional<Rejection> check(List<X509Certificate> chain) throws IOException {
        Optional<Rejection> byCa = check(Trust.of(peerCas), chain, false);
        return byCa.isPresent() ? byCa : check(trust(_ -> {}), chain, true);
    }

    private static Optional<Rejection> check(
            X509TrustManager trust, List<X509Certificate> chain, boolean needsRestart) {
        try {
            trust.checkClientTrusted(
                    chain.toArray(X509Certificate[]::new),
                    chain.getFirst().getPublicKey().getAlgorithm());
            return Optional.empty();
        } catch (CertificateException e) {
            return HandshakeErrors.isOutsideValidity(e)
                    ? Optional.empty()
                    : Optional.of(new Rejection(HandshakeErrors.describeCertificate(e), needsRestart));
        }
    }
}
