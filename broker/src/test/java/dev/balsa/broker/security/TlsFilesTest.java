package dev.balsa.broker.security;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.config.PeerTlsMode;
import dev.balsa.broker.security.CertificateAuthority.Issued;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.common.tls.Pem;
import dev.balsa.common.tls.TlsIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The checks of a node's TLS options and files at startup and on reload. */
class TlsFilesTest {
    private static final List<String> HOSTS = List.of("localhost");
    private static final Instant LATER = Instant.now().plus(Duration.ofDays(30));

    @TempDir
    private Path directory;

    private CertificateAuthority ca;
    private Issued broker;

    @BeforeEach
    void issue() throws IOException {
        ca = CertificateAuthority.openOrCreate(directory);
        broker = ca.issue("broker", HOSTS, LATER);
    }

    @Test
    void aCaThatAlsoIssuesClientCertificatesNeedsTheBrokersNames() throws IOException {
        assertUnusable(broker, Set.of(), "peer.ssl.allowed.names");
        assertDoesNotThrow(() -> load(broker, ca.certificateFile(), Set.of("broker")));
        Path clients =
                CertificateAuthority.openOrCreate(directory.resolve("clients")).certificateFile();
        assertDoesNotThrow(() -> load(broker, clients, Set.of()));
    }

    @Test
    void unusableFilesAreNamed() throws IOException {
        Set<String> names = Set.of("broker", "old", "client");
        Issued old = ca.issue("old", HOSTS, Instant.now().minusSeconds(60));
        assertUnusable(old, names, "old.pem has expired");
        assertUnusable(ca.issue("client", List.of(), LATER), names, "serverAuth");
        assertUnusable(new Issued(broker.certificate(), old.key()), names, "old.key does not belong");
        assertUnusable(new Issued(broker.key(), broker.key()), names, "broker.key holds no certificate");
        assertUnusable(new Issued(broker.certificate(), broker.certificate()), names, "holds no private key");
        assertUnusable(new Issued(broker.certificate(), directory.resolve("none")), names, "none does not exist");
    }

    @Test
    void aHalfWrittenFileKeepsThePreviousCertificate() throws IOException {
        TlsFiles<?> tls = load(broker, ca.certificateFile(), Set.of("broker"));
        Instant before = tls.expiry();
        ca.issue("broker", HOSTS, LATER.plus(Duration.ofDays(1)));
        String complete = Files.readString(broker.certificate());
        Files.writeString(broker.certificate(), complete + complete.substring(0, 100));
        tls.reload();
        assertEquals(before, tls.expiry());
        Files.writeString(broker.certificate(), complete);
        tls.reload();
        assertNotEquals(before, tls.expiry());
    }

    @Test
    void keysAreReadInSec1FormatAndWrittenForTheOwnerOnly() throws IOException {
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(broker.key())));
        byte[] pkcs8 =
                TlsIdentity.read(broker.certificate(), broker.key()).key().getEncoded();
        byte[] sec1 = PrivateKeyInfo.getInstance(pkcs8).getPrivateKey().getOctets();
        Files.writeString(broker.key(), Pem.encode("EC PRIVATE KEY", sec1));
        assertDoesNotThrow(() -> TlsIdentity.read(broker.certificate(), broker.key()));
    }

    @Test
    void incompleteOptionsAreRejected() throws ConfigException {
        assertProblem(Map.of("authentication.methods", "password"), "needs TLS");
        assertProblem(Map.of("authentication.methods", ""), "is empty");
        assertProblem(Map.of("authentication.methods", "certificate"), "set ssl.ca.location");
        assertProblem(Map.of("ssl.certificate.location", "a", "ssl.key.location", "b"), "peer.ssl.ca.location is not");
        assertProblem(Map.of("peer.ssl.ca.location", "a"), "ssl.certificate.location is not");
        assertProblem(Map.of("authentication.methods", "jwt"), "set jwt.audience");
        assertProblem(Map.of("authentication.methods", "jwt", "jwt.jwks.url", "http://keys"), "https: or file:");
    }

    private static void assertProblem(Map<String, String> options, String expected) throws ConfigException {
        List<String> problems = new ArrayList<>();
        BrokerConfig config =
                new ConfigReader(BrokerSettings.OPTIONS).overrides(options).read();
        SecuritySettings.of(config, ListenerConfig.all(config), problems);
        assertTrue(problems.toString().contains(expected), problems::toString);
    }

    private void assertUnusable(Issued files, Set<String> names, String expected) {
        IOException error = assertThrows(IOException.class, () -> load(files, ca.certificateFile(), names));
        assertTrue(String.valueOf(error.getMessage()).contains(expected), error::getMessage);
    }

    private TlsFiles<?> load(Issued files, Path clientCa, Set<String> names) throws IOException {
        var peer = new SecuritySettings.PeerFiles(
                files.certificate(), files.key(), ca.certificateFile(), names, List.of(clientCa), PeerTlsMode.REQUIRE);
        return new PeerTls(peer, InstantSource.system()).files();
    }
}
