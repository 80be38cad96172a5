package dev.balsa.broker.security;

import dev.balsa.common.tls.HandshakeErrors;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSslCertificateException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.X509TrustManager;

/** Validates a client's chain during the handshake, for a protocol in which only a TLS alert can report a bad one. */
final class ImmediateTrust implements X509TrustManager {
    /** The cause of a failed handshake, with the name that the certificate claims. */
    static final class RejectedException extends CertificateException {
        private static final long serialVersionUID = 1;

        private final String commonName;

        private RejectedException(X509Certificate certificate, CertificateException cause) {
            super("the client certificate " + Printable.of(HandshakeErrors.describeCertificate(cause)), cause);
            commonName = CommonName.of(certificate);
        }

        String commonName() {
            return commonName;
        }
    }

    private static final int X509_V_ERR_CERT_HAS_EXPIRED = 10;
    private static final int X509_V_ERR_CERT_UNTRUSTED = 27;

    private final X509TrustManager clientCa;

    ImmediateTrust(X509TrustManager clientCa) {
        this.clientCa = clientCa;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        try {
            clientCa.checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
        } catch (CertificateException e) {
            // Without a verification code, the client would get the alert internal_error.
            throw new OpenSslCertificateException(
                    new RejectedException(chain[0], e),
                    HandshakeErrors.isExpired(e) ? X509_V_ERR_CERT_HAS_EXPIRED : X509_V_ERR_CERT_UNTRUSTED);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw new CertificateException("only listeners validate client certificates");
    }

    /** None, or a client would withhold a foreign certificate and never learn that it is wrong. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
