package dev.balsa.broker.cluster.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.security.ListenerCertificates;
import dev.balsa.broker.security.TlsStatus;
import java.io.IOException;
import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class CertificateHealthTest {

    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");

    private final Map<String, KeyPair> keys = new HashMap<>();
    /** Replace the extensions of the same type, by the name of the certificate. */
    private final Map<String, Extension> flaws = new HashMap<>();

    private String digest = "SHA256";

    private X509Certificate issue(String name, String issuer, int fromDay, int untilDay, GeneralName... hosts)
            throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        var builder = new JcaX509v3CertificateBuilder(
                new X500Name("CN=" + issuer),
                BigInteger.ONE,
                Date.from(NOW.plus(Duration.ofDays(fromDay))),
                Date.from(NOW.plus(Duration.ofDays(untilDay))),
                new X500Name("CN=" + name),
                keys.computeIfAbsent(name, _ -> generator.generateKeyPair()).getPublic());
        boolean isCa = !name.equals("host");
        int keyUsage = isCa ? KeyUsage.keyCertSign : KeyUsage.digitalSignature;
        builder.addExtension(Extension.keyUsage, true, new KeyUsage(keyUsage));
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(isCa));
        Extension flaw = flaws.get(name);
        if (flaw != null && builder.hasExtension(flaw.getExtnId())) {
            builder.replaceExtension(flaw);
        } else if (flaw != null) {
            builder.addExtension(flaw);
        }
        if (hosts.length > 0) {
            builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(hosts));
        }
        PrivateKey key =
                keys.computeIfAbsent(issuer, _ -> generator.generateKeyPair()).getPrivate();
        return new JcaX509CertificateConverter()
                .getCertificate(builder.build(new JcaContentSignerBuilder(digest + "withECDSA").build(key)));
    }

    private static String check(String address, List<X509Certificate> chain, List<X509Certificate> trusted) {
        MetadataImage image = new ImageBuilder(MetadataImage.EMPTY)
                .apply(MetadataRecords.brokerRegistered(
                        new BrokerRegistration(1, new UUID(1, 1), address, "peer:1", "", false)))
                .image();
        List<TlsStatus> listeners = Stream.of("GRPC", "http")
                .map(name -> new TlsStatus(name, new ListenerCertificates(chain, trusted), Optional.empty()))
                .toList();
        return new CertificateHealth(() -> listeners, CompletableFuture::new, () -> image, () -> NOW)
                .checkBroker(1).stream()
                        .map(problem -> problem.severity() + " " + problem.kind())
                        .collect(Collectors.joining(", "));
    }

    @ParameterizedTest
    @CsvSource({
        "host, -9, 8, ''",
        "host, -9, 6, WARNING CERTIFICATE_EXPIRING",
        "host, -9, -1, ERROR CERTIFICATE_EXPIRED",
        "host, 1, 99, ERROR CERTIFICATE_INVALID",
        "intermediate, -9, 6, WARNING CERTIFICATE_EXPIRING",
        "intermediate, -9, -1, ERROR CERTIFICATE_EXPIRED",
        "intermediate, 1, 99, ERROR CERTIFICATE_INVALID",
        "root, -9, 6, WARNING CERTIFICATE_EXPIRING",
        "root, -9, -1, WARNING CERTIFICATE_EXPIRED"
    })
    void everyCertificateOfThePathIsChecked(String changed, int fromDay, int untilDay, String expected)
            throws Exception {
        List<X509Certificate> path = new ArrayList<>();
        for (String name : List.of("host", "intermediate", "root")) {
            String issuer = name.equals("host") ? "intermediate" : "root";
            path.add(name.equals(changed) ? issue(name, issuer, fromDay, untilDay) : issue(name, issuer, -9, 99));
        }
        assertEquals(
                expected, check("host:1", path.subList(0, 2), List.of(path.get(2), issue("next", "next", -9, 999))));
        assertEquals(expected, check("host:1", path, List.of()));
    }

    @Test
    void keyMustBeAllowedToSign() throws Exception {
        flaws.put("host", Extension.create(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyAgreement)));
        assertEquals("ERROR CERTIFICATE_INVALID", check("host:1", List.of(issue("host", "host", -9, 99)), List.of()));
    }

    /** Each CA has signed the certificate before it: host, issuing, policy, root. */
    @ParameterizedTest
    @CsvSource({
        "host, '', true",
        "host, root, true",
        "host, issuing policy root, true",
        "host policy, root, true",
        "host issuing, policy root, true",
        "host issuing, root, true",
        "host issuing, issuing, false",
        "host issuing policy, root, false",
        "host policy issuing, root, false",
        "host issuing policy root, '', false"
    })
    void chainMustIncludeTheIntermediateCas(String sent, String trusted, boolean isIncomplete) throws Exception {
        Map<String, X509Certificate> certificates = Map.of(
                "host", issue("host", "issuing", -9, 99),
                "issuing", issue("issuing", "policy", -9, 99),
                "policy", issue("policy", "root", -9, 99),
                "root", issue("root", "root", -9, 99));
        Function<String, List<X509Certificate>> named = names -> Stream.of(names.split(" "))
                .filter(name -> !name.isEmpty())
                .map(certificates::get)
                .toList();
        assertEquals(
                isIncomplete ? "WARNING CERTIFICATE_CHAIN_INCOMPLETE" : "",
                check("host:1", named.apply(sent), named.apply(trusted)));
    }

    static Stream<Arguments> flawedCas() throws IOException {
        var elsewhere = new GeneralSubtree[] {new GeneralSubtree(new GeneralName(GeneralName.dNSName, "elsewhere"))};
        var forClients = new ExtendedKeyUsage(KeyPurposeId.id_kp_clientAuth);
        return Stream.of(
                arguments(Extension.create(Extension.basicConstraints, true, new BasicConstraints(false)), "ERROR"),
                arguments(Extension.create(Extension.basicConstraints, true, new BasicConstraints(0)), "ERROR"),
                arguments(Extension.create(Extension.keyUsage, true, new KeyUsage(KeyUsage.cRLSign)), "ERROR"),
                arguments(
                        Extension.create(Extension.nameConstraints, true, new NameConstraints(elsewhere, null)),
                        "ERROR"),
                arguments(Extension.create(Extension.extendedKeyUsage, false, forClients), "WARNING"));
    }

    @ParameterizedTest
    @MethodSource("flawedCas")
    void everyCaMustBeAllowedToIssueWhatIsBelowIt(Extension flaw, String severity) throws Exception {
        flaws.put("policy", flaw);
        List<X509Certificate> chain = List.of(
                issue("host", "issuing", -9, 99, new GeneralName(GeneralName.dNSName, "host")),
                issue("issuing", "policy", -9, 99),
                issue("policy", "root", -9, 99));
        assertEquals(severity + " CERTIFICATE_INVALID", check("host:1", chain, List.of(issue("root", "root", -9, 99))));
    }

    @Test
    void signatureAndKeyMustBeStrongEnoughForOpenSsl() throws Exception {
        List<X509Certificate> root = List.of(issue("root", "root", -9, 99));
        digest = "SHA1";
        assertEquals("WARNING CERTIFICATE_INVALID", check("host:1", List.of(issue("host", "root", -9, 99)), root));

        digest = "SHA256";
        KeyPairGenerator rsa = KeyPairGenerator.getInstance("RSA");
        rsa.initialize(1024);
        keys.put("host", rsa.generateKeyPair());
        assertEquals("WARNING CERTIFICATE_INVALID", check("host:1", List.of(issue("host", "root", -9, 99)), root));
    }

    @Test
    void rootCaMayBeOmittedOnlyIfItIsKnown() throws Exception {
        X509Certificate host = issue("host", "root", -9, 99);
        X509Certificate root = issue("root", "root", -9, 99);
        assertEquals("WARNING CERTIFICATE_CHAIN_INCOMPLETE", check("host:1", List.of(host), List.of()));
        assertEquals("", check("host:1", List.of(host), List.of(root)));
        assertEquals("", check("host:1", List.of(host, root), List.of()));
    }

    @Test
    void expiredCaMattersOnlyWithoutASuccessor() throws Exception {
        List<X509Certificate> chain = List.of(
                issue("host", "ca", -9, 99),
                issue("ca", "root", -9, -1),
                issue("ca", "root", -9, 99),
                issue("root", "root", -9, 99));
        X509Certificate old = issue("old", "old", -9, -1);
        assertEquals("", check("host:1", chain, List.of(old, issue("new", "new", -9, 99))));
        assertEquals("WARNING CERTIFICATE_EXPIRED", check("host:1", chain, List.of(old)));
    }

    @ParameterizedTest
    @CsvSource({
        "B1.example.com, true",
        "[fd00::1], true",
        "a.b.example.com, false",
        "example.com, false",
        "host, false",
        "10.0.0.1, false"
    })
    void certificateMustNameTheAdvertisedHost(String host, boolean matches) throws Exception {
        X509Certificate certificate = issue(
                "host",
                "host",
                -9,
                99,
                new GeneralName(GeneralName.dNSName, "*.example.com"),
                new GeneralName(GeneralName.dNSName, "10.0.0.1"),
                new GeneralName(GeneralName.iPAddress, "fd00:0:0:0:0:0:0:1"));
        assertEquals(
                matches ? "" : "WARNING CERTIFICATE_HOST_MISMATCH",
                check(host + ":1", List.of(certificate), List.of()));
    }
}
