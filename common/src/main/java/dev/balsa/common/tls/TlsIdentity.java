package dev.balsa.common.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * A certificate and its private key.
 *
 * @param chain the certificate, followed by any intermediate CAs
 */
public record TlsIdentity(List<X509Certificate> chain, PrivateKey key) {
    /** @throws IOException if a file is unreadable or malformed, or the key belongs to another certificate */
    public static TlsIdentity read(Path certificates, Path key) throws IOException {
        return parse(Pem.read(certificates), Pem.read(key), null);
    }

    /** @param password decrypts the key; null if none is configured */
    public static TlsIdentity parse(Pem certificates, Pem key, @Nullable String password) throws IOException {
        List<X509Certificate> chain = certificates.certificates();
        PublicKey publicKey = chain.get(0).getPublicKey();
        PrivateKey privateKey = key.privateKey(publicKey, password);
        // During a rotation, one of the two files is replaced first.
        if (!isPair(publicKey, privateKey)) {
            throw new IOException("the key in " + key.source() + " does not belong to the certificate in "
                    + certificates.source() + (chain.size() > 1 ? ", which must come before its CAs" : ""));
        }
        return new TlsIdentity(chain, privateKey);
    }

    private static boolean isPair(PublicKey publicKey, PrivateKey privateKey) throws IOException {
        String algorithm = switch (publicKey.getAlgorithm()) {
            case "RSA" -> "SHA256withRSA";
            case "EC" -> "SHA256withECDSA";
            default -> throw new IOException(publicKey.getAlgorithm() + " keys are not supported; use RSA or ECDSA");
        };
        try {
            Signature signature = Signature.getInstance(algorithm);
            signature.initSign(privateKey);
            byte[] signed = signature.sign();
            signature.initVerify(publicKey);
            return signature.verify(signed);
        } catch (SignatureException e) {
            // The keys differ in size.
            return false;
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot use the private key: " + e.getMessage(), e);
        }
    }

    public X509Certificate certificate() {
        return chain.get(0);
    }

    public KeyManagerFactory keyManagers() throws IOException {
        try {
            // In memory only. Unlike PKCS #12, this format does not spend time on deriving a key from the password.
            KeyStore store = KeyStore.getInstance("JKS");
            store.load(null, null);
            store.setKeyEntry("key", key, new char[0], chain.toArray(X509Certificate[]::new));
            KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
            factory.init(store, new char[0]);
            return factory;
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot use the certificate of " + this + ": " + e.getMessage(), e);
        }
    }

    @Override
    public String toString() {
        return certificate().getSubjectX500Principal().getName();
    }
}
