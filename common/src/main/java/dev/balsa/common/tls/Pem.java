package dev.balsa.common.tls;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Text in PEM format (RFC 7468). Error messages name the source and never quote the text.
 *
 * @param source names the file or option that the text came from
 */
public record Pem(String source, String text) {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z ]+)-----([A-Za-z0-9+/=\\s]*)-----END \\1-----");
    private static final int DER_SEQUENCE = 0x30;
    private static final int DER_OCTET_STRING = 0x04;

    /** @throws IOException naming the file and the cause */
    public static Pem read(Path file) throws IOException {
        try {
            return new Pem(file.toString(), Files.readString(file, StandardCharsets.ISO_8859_1));
        } catch (NoSuchFileException e) {
            throw new IOException(file + " does not exist", e);
        } catch (AccessDeniedException e) {
            throw new IOException(file + " is not readable; check its owner and mode", e);
        }
    }

    /** Encodes one block, such as a {@code CERTIFICATE}. */
    public static String encode(String label, byte[] der) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n";
    }

    /** @throws IOException if there is no certificate, or one is malformed or incomplete */
    public List<X509Certificate> certificates() throws IOException {
        List<X509Certificate> certificates = new ArrayList<>();
        try {
            CertificateFactory factory = CertificateFactory.getInstance("X.509");
            for (Matcher block = BLOCK.matcher(text); block.find(); ) {
                if (block.group(1).equals("CERTIFICATE")) {
                    certificates.add(
                            (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(decode(block))));
                }
            }
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(source + " holds a malformed certificate: " + e.getMessage(), e);
        }
        if (certificates.size() != text.split("-----BEGIN CERTIFICATE-----", -1).length - 1) {
            throw new IOException(source + " holds an incomplete certificate");
        }
        if (certificates.isEmpty()) {
            throw new IOException(source + " holds no certificate in PEM format");
        }
        return List.copyOf(certificates);
    }

    /**
     * Parses the first private key, in PKCS #8, PKCS #1 or SEC 1 format.
     *
     * @param publicKey the key's counterpart, which determines the algorithm
     * @param password decrypts a PKCS #8 key; null if none is configured
     */
    PrivateKey privateKey(PublicKey publicKey, @Nullable String password) throws IOException {
        for (Matcher block = BLOCK.matcher(text); block.find(); ) {
            if (!block.group(1).endsWith("PRIVATE KEY")) {
                continue;
            }
            try {
                PKCS8EncodedKeySpec encoded = switch (block.group(1)) {
                    case "PRIVATE KEY" -> new PKCS8EncodedKeySpec(decode(block));
                    case "ENCRYPTED PRIVATE KEY" -> decrypt(decode(block), password);
                    default -> toPkcs8(decode(block), publicKey);
                };
                return KeyFactory.getInstance(publicKey.getAlgorithm()).generatePrivate(encoded);
            } catch (GeneralSecurityException | IllegalArgumentException e) {
                throw new IOException(
                        source + " does not hold the " + publicKey.getAlgorithm() + " key of the certificate", e);
            }
        }
        throw new IOException(source + " holds no private key in PEM format; convert it with openssl pkey");
    }

    private PKCS8EncodedKeySpec decrypt(byte[] der, @Nullable String password) throws IOException {
        if (password == null) {
            throw new IOException(source + " holds an encrypted key; decrypt it with openssl pkey");
        }
        try {
            EncryptedPrivateKeyInfo info = new EncryptedPrivateKeyInfo(der);
            // Older JDKs name the scheme of PBES2 only in its parameters.
            String algorithm =
                    info.getAlgName().equals("PBES2") ? info.getAlgParameters().toString() : info.getAlgName();
            Cipher cipher = Cipher.getInstance(algorithm);
            cipher.init(
                    Cipher.DECRYPT_MODE,
                    SecretKeyFactory.getInstance(algorithm).generateSecret(new PBEKeySpec(password.toCharArray())),
                    info.getAlgParameters());
            return info.getKeySpec(cipher);
        } catch (GeneralSecurityException | IOException e) {
            throw new IOException("cannot decrypt the key in " + source + "; check its password", e);
        }
    }

    /**
     * The JDK reads only PKCS #8, which is the bare key after the algorithm identifier of the public key (RFC 5208).
     */
    private static PKCS8EncodedKeySpec toPkcs8(byte[] key, PublicKey publicKey) {
        byte[] info = publicKey.getEncoded();
        int algorithmAt = 2 + (info[1] < 0 ? info[1] & 0x7f : 0);
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        content.writeBytes(new byte[] {2, 1, 0});
        content.writeBytes(Arrays.copyOfRange(info, algorithmAt, algorithmAt + 2 + info[algorithmAt + 1]));
        content.writeBytes(element(DER_OCTET_STRING, key));
        return new PKCS8EncodedKeySpec(element(DER_SEQUENCE, content.toByteArray()));
    }

    private static byte[] element(int tag, byte[] content) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        int lengthBytes = (BigInteger.valueOf(content.length).bitLength() + 7) / 8;
        if (content.length > 0x7f) {
            out.write(0x80 | lengthBytes);
        }
        for (int at = Math.max(1, lengthBytes) - 1; at >= 0; at--) {
            out.write(content.length >> (8 * at));
        }
        out.writeBytes(content);
        return out.toByteArray();
    }

    private static byte[] decode(Matcher block) {
        return Base64.getMimeDecoder().decode(block.group(2));
    }

    @Override
    public String toString() {
        return source;
    }
}
