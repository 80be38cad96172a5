package dev.balsa.broker.security;

import dev.balsa.common.tls.Pem;
import dev.balsa.common.tls.TlsIdentity;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/** A small CA in a directory, for local clusters and tests. It issues ECDSA P-256 certificates. */
public final class CertificateAuthority {
    /** The PEM files of one certificate. */
    public record Issued(Path certificate, Path key) {}

    /** The CA's own files are {@code ca.pem} and {@code ca.key}. */
    public static final String NAME = "ca";

    private static final Duration CA_VALIDITY = Duration.ofDays(3_650);
    /** Allows for the clocks of other machines. */
    private static final Duration BACKDATING = Duration.ofHours(1);

    private static final int SERIAL_BITS = 127;

    private final Path directory;
    private final TlsIdentity identity;

    private CertificateAuthority(Path directory, TlsIdentity identity) {
        this.directory = directory;
        this.identity = identity;
    }

    /** Opens the CA in a directory, after creating it if there is none. */
    public static CertificateAuthority openOrCreate(Path directory) throws IOException {
        Issued files = files(directory, NAME);
        if (!Files.exists(files.certificate())) {
            Files.createDirectories(directory);
            try {
                KeyPair keys = newKeys();
                // A unique name keeps CAs apart while two are trusted during a rotation.
                X500Name name = name("Balsa CA " + new BigInteger(32, new SecureRandom()).toString(16));
                X509v3CertificateBuilder builder = builder(
                                name, name, keys, Instant.now().plus(CA_VALIDITY))
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                        .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
                write(files, sign(builder, keys.getPrivate()), keys.getPrivate());
            } catch (GeneralSecurityException | OperatorCreationException e) {
                throw new IOException("cannot create a CA: " + e.getMessage(), e);
            }
        }
        return new CertificateAuthority(directory, TlsIdentity.read(files.certificate(), files.key()));
    }

    /** Returns the paths {@code NAME.pem} and {@code NAME.key}. */
    public static Issued files(Path directory, String name) {
        return new Issued(directory.resolve(name + ".pem"), directory.resolve(name + ".key"));
    }

    /** The file that clients and brokers trust. */
    public Path certificateFile() {
        return files(directory, NAME).certificate();
    }

    /** Issues a certificate into the CA's directory, in files that are named after it. */
    public Issued issue(String commonName, List<String> hosts, Instant expiry) throws IOException {
        return issue(commonName, hosts, expiry, files(directory, commonName));
    }

    /**
     * Issues a certificate with a new key, replacing the files.
     *
     * @param hosts the DNS names and IP addresses of a broker; empty for a client, whose certificate no broker can use
     */
    public Issued issue(String commonName, List<String> hosts, Instant expiry, Issued files) throws IOException {
        try {
            KeyPair keys = newKeys();
            X509Certificate ca = identity.certificate();
            X500Name issuer = X500Name.getInstance(ca.getSubjectX500Principal().getEncoded());
            KeyPurposeId[] usages = hosts.isEmpty()
                    ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
                    : new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
            X509v3CertificateBuilder builder = builder(issuer, name(commonName), keys, expiry)
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                    .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(usages))
                    .addExtension(
                            Extension.authorityKeyIdentifier,
                            false,
                            new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(ca.getPublicKey()));
            if (!hosts.isEmpty()) {
                GeneralName[] names = hosts.stream()
                        .map(host -> new GeneralName(
                                IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host))
                        .toArray(GeneralName[]::new);
                builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
            }
            write(files, sign(builder, identity.key()), keys.getPrivate());
            return files;
        } catch (GeneralSecurityException | OperatorCreationException | IllegalArgumentException e) {
            throw new IOException("cannot issue a certificate for " + commonName + ": " + e.getMessage(), e);
        }
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private static X500Name name(String commonName) {
        return new X500NameBuilder().addRDN(BCStyle.CN, commonName).build();
    }

    private static X509v3CertificateBuilder builder(X500Name issuer, X500Name subject, KeyPair keys, Instant expiry)
            throws GeneralSecurityException, IOException {
        Instant start = Collections.min(List.of(Instant.now(), expiry)).minus(BACKDATING);
        BigInteger serial = new BigInteger(SERIAL_BITS, new SecureRandom()).add(BigInteger.ONE);
        return new JcaX509v3CertificateBuilder(
                        issuer, serial, Date.from(start), Date.from(expiry), subject, keys.getPublic())
                .addExtension(
                        Extension.subjectKeyIdentifier,
                        false,
                        new JcaX509ExtensionUtils().createSubjectKeyIdentifier(keys.getPublic()));
    }

    private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key)
            throws GeneralSecurityException, OperatorCreationException {
        String algorithm = key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA";
        return new JcaX509CertificateConverter()
                .getCertificate(builder.build(new JcaContentSignerBuilder(algorithm).build(key)));
    }

    /** The certificate comes last, since its presence marks a complete pair. */
    private static void write(Issued files, X509Certificate certificate, PrivateKey key)
            throws IOException, GeneralSecurityException {
        replace(files.key(), Pem.encode("PRIVATE KEY", key.getEncoded()), "rw-------");
        replace(files.certificate(), Pem.encode("CERTIFICATE", certificate.getEncoded()), "rw-r--r--");
    }

    private static void replace(Path file, String text, String mode) throws IOException {
        // A temporary file is created for its owner only.
        Path written = Files.createTempFile(file.toAbsolutePath().getParent(), ".", ".new");
        try (FileChannel out = FileChannel.open(written, StandardOpenOption.WRITE)) {
            ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
            while (bytes.hasRemaining()) {
                out.write(bytes);
            }
            out.force(true);
        }
        PosixFileAttributeView attributes = Files.getFileAttributeView(written, PosixFileAttributeView.class);
        if (attributes != null) {
            attributes.setPermissions(PosixFilePermissions.fromString(mode));
        }
        Files.move(written, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }
}
