package dev.balsa.common.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Creates the JDK's PKIX certificate validators (RFC 5280). */
public final class Trust {
    private Trust() {}

    /** Trusts exactly these CAs. */
    public static X509ExtendedTrustManager of(List<X509Certificate> authorities) throws IOException {
        try {
            KeyStore store = KeyStore.getInstance("JKS");
            store.load(null, null);
            for (int i = 0; i < authorities.size(); i++) {
                store.setCertificateEntry("ca-" + i, authorities.get(i));
            }
            return of(store);
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot use the CA certificates: " + e.getMessage(), e);
        }
    }

    /** @param store null for the JVM's default CAs */
    public static X509ExtendedTrustManager of(@Nullable KeyStore store) throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }
}
