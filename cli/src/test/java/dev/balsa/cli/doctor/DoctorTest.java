package dev.balsa.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.broker.security.CertificateAuthority;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Broker 1 is configured correctly, and broker 2 makes another mistake on each listener. Broker 3 is a stranger. */
@Tag("full")
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init") // Set before all tests.
class DoctorTest {

    private static final List<String> OPEN =
            List.of("open", "name", "port", "broker", "cluster", "listener", "protocol", "missing", "mixed", "scram");
    private static final List<String> SECURE = List.of("sasl", "mutual", "host", "foreign", "soon");
    private static final List<String> MISTAKES =
            Stream.concat(OPEN.stream(), SECURE.stream()).toList();
    private static final List<String> PROTOCOLS = List.of("g", "k");
    private static final int HTTP = 2;
    private static final int UNUSED = 3;

    private Deployment site;
    private Path directory;

    private String address(int id, String protocol, String mistake) {
        return site.address(id, 4 + 2 * MISTAKES.indexOf(mistake) + PROTOCOLS.indexOf(protocol));
    }

    private String advertisedByBroker2(String protocol, String mistake) {
        return switch (mistake) {
            case "name" -> "no..host:1";
            case "port" -> site.address(2, UNUSED);
            case "broker" -> address(1, protocol, mistake);
            case "cluster" -> address(3, protocol, mistake);
            case "listener" -> address(2, protocol, "open");
            case "protocol" -> address(2, protocol.equals("g") ? "k" : "g", mistake);
            default -> address(2, protocol, mistake);
        };
    }

    private void secure(int id, String name, String mistake, Map<String, String> options) throws IOException {
        String flaw = id == 2 ? mistake : "";
        CertificateAuthority ca =
                flaw.equals("foreign") ? CertificateAuthority.openOrCreate(directory.resolve("other")) : site.ca;
        var files = ca.issue(
                name + id,
                List.of(flaw.equals("host") ? "elsewhere" : "127.0.0.1"),
                Deployment.inDays(flaw.equals("soon") ? 1 : 99));
        String prefix = "listener.name." + name + ".";
        options.put(prefix + "ssl.certificate.location", files.certificate().toString());
        options.put(prefix + "ssl.key.location", files.key().toString());
        if (mistake.equals("mutual")) {
            options.put(prefix + "ssl.ca.location", ca.certificateFile().toString());
            options.put(prefix + "authentication.methods", "certificate");
        } else if (mistake.equals("sasl")) {
            options.put(prefix + "authentication.methods", "password");
            options.put(prefix + "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512");
        }
    }

    private Map<String, String> options(int id) throws IOException {
        Map<String, String> options = new TreeMap<>(Map.of(
                "sasl.oauthbearer.token.endpoint.url", "https://a:s3cret@issuer.invalid/token?key=s3cret",
                "http.listener", site.address(id, HTTP),
                "bootstrap.admin.password.file", directory.resolve("right").toString()));
        BiConsumer<String, String> append = (option, value) -> options.merge(option, value, (a, b) -> a + "," + b);
        for (String protocol : PROTOCOLS) {
            for (String mistake : MISTAKES) {
                String name = protocol + mistake;
                if (id == 2 && mistake.equals("missing")) {
                    continue;
                }
                append.accept("listeners", name + "://" + address(id, protocol, mistake));
                if (id == 2) {
                    append.accept("advertised.listeners", name + "://" + advertisedByBroker2(protocol, mistake));
                }
                if (protocol.equals("g")) {
                    append.accept("grpc.listener.names", name);
                }
                String security = mistake.equals("scram") ? "SASL_PLAINTEXT" : "PLAINTEXT";
                if (SECURE.contains(mistake) || (id == 2 && mistake.equals("mixed"))) {
                    security = mistake.equals("sasl") ? "SASL_SSL" : "SSL";
                    secure(id, name, mistake, options);
                }
                append.accept("listener.security.protocol.map", name + ":" + security);
            }
        }
        return options;
    }

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        site = new Deployment(directory);
        Files.writeString(directory.resolve("right"), "correct horse");
        Files.writeString(directory.resolve("wrong"), "battery staple");
        site.ca.issue("alice", List.of(), Deployment.inDays(99));
        for (int id = 1; id <= 3; id++) {
            site.start(id, List.of(id == 3 ? 3 : 1), options(id));
        }
        site.awaitReady();
        site.balsa(site.address(1, Deployment.GRPC), "topic create t -p 1 -r 2").expect(0);
    }

    @AfterAll
    void stop() {
        site.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            open     | ''  | 0  | ok +broker 2
            name     | ''  | 10 | broker 2 .*DNS: .*\\n.*advertised.listeners.* on broker 2
            port     | ''  | 10 | broker 2 .*TCP: .*\\n.*advertised.listeners.* on broker 2
            broker   | ''  | 10 | broker 2 .*IDENTITY: the address leads to broker 1
            cluster  | ''  | 10 | broker 2 .*IDENTITY: .*another cluster
            listener | ''  | 10 | broker 2 .*IDENTITY: .*another listener
            protocol | ''  | 10 | broker 2 .*PROTOCOL: the port speaks
            missing  | ''  | 10 | broker 2: IDENTITY: .*not this listener
            mixed    | ''  | 10 | broker 2 .*requires TLS\\n.*listener.security.protocol.map.* on broker 2
            sasl     | ''  | 10 | bootstrap .*requires TLS\\n.*--ca
            open     | TLS | 10 | bootstrap .*does not use TLS
            host     | TLS | 10 | broker 2 .*another host.*\\n.*ssl.certificate.location on broker 2
            host     | TLS -X ssl.endpoint.identification.algorithm= | 0 | ok +broker 2
            foreign  | TLS | 10 | broker 2 .*not signed by a trusted CA.*\\n.*--ca
            soon     | TLS | 0  | warning: .*expires.* on broker 2
            sasl     | TLS | 10 | LOGIN: .*\\n.*--user
            sasl     | TLS --user admin --password-file ~/wrong | 10 | LOGIN: .*password
            sasl     | TLS --user admin --password-file ~/right | 0  | ok +broker 2
            sasl     | TLS --user admin --password-file ~/right -X sasl.mechanizm=SCRAM-SHA-512 | 2 | did you mean sasl.mechanism
            mutual   | TLS | 10 | bootstrap .*\\n.*--cert
            mutual   | TLS --cert ~/ca/alice.pem | 0 | ok +broker 2
            port     | -o json | 10 | "advertised_by":2,"ok":false,"step":"TCP"
            """)
    void namesTheStepAndTheOption(String mistake, String flags, int exitCode, String expected) {
        for (String protocol : PROTOCOLS) {
            site.balsa(address(1, protocol, mistake), "doctor " + flags.replace("TLS", "--ca ~/ca/ca.pem"))
                    .expect(exitCode, expected);
        }
    }

    @Test
    void namesTheOfferedMechanisms() {
        site.balsa(
                        address(1, "k", "sasl"),
                        "doctor --ca ~/ca/ca.pem --user admin --password-file ~/right -X sasl.mechanism=SCRAM-SHA-256")
                .expect(10, "offers .PLAIN, SCRAM-SHA-512.");
    }

    @Test
    void scramWithoutTlsLogsInOnlyToAKafkaListener() {
        String command = "doctor --user admin --password-file ~/right -X security.protocol=SASL_PLAINTEXT"
                + " -X sasl.mechanism=SCRAM-SHA-512";
        site.balsa(address(1, "k", "scram"), command).expect(0, "ok +broker 2");
        site.balsa(address(1, "g", "scram"), command).expect(10, "gRPC has no SCRAM");
    }

    @Test
    void scramWithTlsLogsInOnlyToAKafkaListener() {
        String command =
                "doctor --ca ~/ca/ca.pem --user admin --password-file ~/right -X sasl.mechanisms=SCRAM-SHA-512";
        site.balsa(address(1, "k", "sasl"), command).expect(0, "ok +broker 2");
        site.balsa(address(1, "g", "sasl"), command).expect(10, "gRPC has no SCRAM");
    }

    @Test
    void bothClientsOfTheEndToEndLoadLogIn() {
        site.balsa(
                        address(1, "g", "sasl"),
                        "perf e2e secure -n 10 --replication-factor 1 --ca ~/ca/ca.pem --user admin --password-file ~/right")
                .expect(0);
    }

    @Test
    void optionsAreDescribedWithoutTheCredentialsInTheirUrls() {
        Deployment.Run run = site.balsa(address(1, "g", "open"), "config describe --broker 1 --all -o json");
        run.expect(0, "@issuer.invalid/token");
        assertFalse(run.output().contains("s3cret"));
    }

    @Test
    void disksOfABrokerWithoutTheListenerAreListed() {
        site.balsa(address(1, "g", "missing"), "cluster disks -o json").expect(0, "\"broker\":2");
    }

    @Test
    void singleAddressClientNeedsNoAdvertisedAddress() {
        site.balsa(address(1, "g", "broker"), "doctor").expect(10, "single.address=true");
        site.balsa(address(1, "g", "broker"), "doctor -X single.address=true").expect(0);
    }

    @Test
    void wrongBootstrapAddressesAreExplained() {
        site.balsa("nonsense", "doctor").expect(2, "host:port");
        site.balsa(site.address(1, UNUSED), "doctor").expect(5, "TCP", "--bootstrap");
        site.balsa(site.address(1, HTTP), "doctor").expect(10, "PROTOCOL", "--bootstrap");
        site.balsa(site.address(1, Deployment.PEER), "doctor").expect(10, "PROTOCOL", "peer.listener");
        String first = address(1, "g", "open") + ",";
        site.balsa(first + address(2, "g", "open"), "doctor").expect(0);
        site.balsa(first + address(2, "k", "open"), "doctor").expect(10, "another listener");
        site.balsa(first + address(3, "g", "open"), "doctor").expect(10, "another cluster");
    }

    @Test
    void silentPortEndsTheCheck() throws IOException {
        try (var silent = new ServerSocket(0, 8, InetAddress.ofLiteral("127.0.0.1"))) {
            site.balsa("127.0.0.1:" + silent.getLocalPort(), "doctor --connect-timeout 1")
                    .expect(10, "does not respond");
        }
    }

    @Test
    void brokerThatFailsItsHandshakeIsNotTakenForPlaintext() throws Exception {
        // A record with the fatal alert internal_error (RFC 8446, section 6).
        byte[] alert = {21, 3, 3, 0, 2, 2, 80};
        try (var broker = new ServerSocket(0, 8, InetAddress.ofLiteral("127.0.0.1"));
                var thread = Executors.newSingleThreadExecutor()) {
            broker.setSoTimeout(60_000);
            Future<Long> served = thread.submit(() -> {
                try (Socket client = broker.accept()) {
                    client.getOutputStream().write(alert);
                    return client.getInputStream().transferTo(OutputStream.nullOutputStream());
                }
            });
            site.balsa("127.0.0.1:" + broker.getLocalPort(), "doctor --ca ~/ca/ca.pem")
                    .expect(10, "cannot complete a TLS handshake.*\\n.*ssl.certificate.location");
            served.get();
        }
    }

    @Test
    void healthNamesWhatTheBrokersCanSee() {
        site.balsa(site.address(1, Deployment.GRPC), "cluster health")
                .expect(
                        10,
                        "broker 2 advertises .* KBROKER",
                        "GMISSING is .*missing on brokers .2.",
                        "KHOST.*does not name",
                        "KLISTENER, as broker 2 does for the listener KOPEN");
    }
}
