package dev.balsa.broker.security;

import dev.balsa.common.tls.HandshakeErrors;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a certificate is a broker's. A signature of the peer CA is not enough, since the same CA may issue
 * the certificates of clients, and a peer can read and write everything.
 */
final class PeerTrust extends X509ExtendedTrustManager {
    static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";

    private final X509ExtendedTrustManager peerCa;
    private final @Nullable X509ExtendedTrustManager clientCa;
    private final Set<String> names;
    private final Consumer<String> onRejected;

    /** @param onRejected receives the cause when an inbound connection is rejected */
    PeerTrust(
            X509ExtendedTrustManager peerCa,
            @Nullable X509ExtendedTrustManager clientCa,
            Set<String> names,
            Consumer<String> onRejected) {
        this.peerCa = peerCa;
        this.clientCa = clientCa;
        this.names = names;
        this.onRejected = onRejected;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        try {
            peerCa.checkClientTrusted(chain, authType, engine);
            checkIsBroker(chain);
        } catch (CertificateException e) {
            onRejected.accept("the certificate of " + Printable.of(CommonName.of(chain[0])) + " "
                    + Printable.of(HandshakeErrors.describeCertificate(e)));
            throw e;
        }
    }

    /** Also verifies the host name, as the engine requests. */
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        peerCa.checkServerTrusted(chain, authType, engine);
        checkIsBroker(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        peerCa.checkClientTrusted(chain, authType);
        checkIsBroker(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw new CertificateException("the host name is unknown");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkServerTrusted(chain, authType);
    }

    /** None, so that a peer presents even an untrusted certificate and the log can name it. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }

    private void checkIsBroker(X509Certificate[] chain) throws CertificateException {
        List<String> usages = chain[0].getExtendedKeyUsage();
        if (usages != null && !usages.contains(SERVER_AUTH)) {
            throw new CertificateException("it is a client's, since it lacks the extended key usage serverAuth");
        }
        if (names.isEmpty() && isClient(chain)) {
            throw new CertificateException("it could be a client's, since ssl.ca.location trusts it too; list the"
                    + " common names of the brokers in peer.ssl.allowed.names, or use separate CAs");
        }
        if (!names.isEmpty() && !names.contains(CommonName.of(chain[0]))) {
            throw new CertificateException("its common name is not in peer.ssl.allowed.names");
        }
    }

    private boolean isClient(X509Certificate[] chain) {
        if (clientCa == null) {
            return false;
        }
        try {
            clientCa.checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
            return true;
        } catch (CertificateException e) {
            return false;
        }
    }
}
