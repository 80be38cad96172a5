package dev.balsa.broker.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.JOSEException;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.broker.security.CertificateAuthority.Issued;
import dev.balsa.broker.security.TestIssuer;
import dev.balsa.client.AuthenticationException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.net.ClientSecurity;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.client.serialization.StringSerializer;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.common.tls.HandshakeErrors;
import dev.balsa.common.tls.Pem;
import dev.balsa.common.tls.TlsIdentity;
import dev.balsa.common.tls.Trust;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProduceStreamResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Three brokers with TLS and authentication, whose clients and peers share one CA. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(180)
@SuppressWarnings("NullAway.Init") // Set before all tests.
@Tag("full")
class SecureClusterTest {
    private static final String PASSWORD = "correct \"horse\"";
    private static final List<String> HOSTS = List.of("127.0.0.1");
    private static final Instant LATER = Instant.now().plus(Duration.ofDays(30));
    private static final Duration WAIT = Duration.ofSeconds(60);
    /** Beyond the timeout of a test, so that a client that retries a rejection fails it. */
    private static final Duration FOREVER = Duration.ofHours(1);

    private Path directory;
    private CertificateAuthority ca;
    private Path trusted;
    private Issued brokerFiles;
    private Issued alice;
    private TestIssuer issuer;
    private LocalBrokers brokers;
    private final AtomicInteger names = new AtomicInteger();

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        ca = CertificateAuthority.openOrCreate(directory.resolve("ca"));
        trusted = Files.copy(ca.certificateFile(), directory.resolve("trusted.pem"));
        brokerFiles = ca.issue("broker", HOSTS, LATER);
        alice = ca.issue("alice", List.of(), LATER);
        issuer = new TestIssuer(directory);
        brokers = new LocalBrokers(directory, 3, 3)
                .option("ssl.certificate.location", brokerFiles.certificate().toString())
                .option("ssl.key.location", brokerFiles.key().toString())
                .option("ssl.ca.location", trusted.toString())
                .option("ssl.reload.interval.ms", "50")
                .option("peer.ssl.ca.location", trusted.toString())
                .option("peer.ssl.allowed.names", "broker")
                .option("authentication.methods", "certificate,password,jwt")
                .option("jwt.jwks.url", issuer.jwksUrl())
                .option("jwt.issuer", TestIssuer.ISSUER)
                .option("jwt.audience", TestIssuer.AUDIENCE)
                .option("bootstrap.admin.password.file", file(PASSWORD).toString())
                .option("offsets.topic.num.partitions", "1")
                // Elections on a busy machine would fail requests that the rotation test attributes to TLS.
                .option("election.timeout.ms", "3000");
        for (int id = 1; id <= 3; id++) {
            brokers.option("http.listener", "127.0.0.1:" + httpPort(id)).start(id);
        }
        await().atMost(WAIT)
                .until(() -> Stream.of(1, 2, 3).allMatch(id -> brokers.node(id).isReady()));
    }

    @AfterAll
    void stop() {
        brokers.close();
        assertEquals(List.of(), brokers.fatal());
    }

    @Test
    void everyKindOfCredentialProducesAndConsumes() throws Exception {
        String jaas = "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" password=\""
                + PASSWORD.replace("\"", "\\\"") + "\";";
        List<Map<String, String>> logins = List.of(
                certificate(alice),
                password("admin", PASSWORD),
                tls("security.protocol", "SASL_SSL", "sasl.mechanism", "PLAIN", "sasl.jaas.config", jaas),
                token(LATER));
        String topic = createTopic();
        for (Map<String, String> login : logins) {
            try (var producer = producer(login);
                    var consumer = consumer(with(login, "group.id", "readers"))) {
                long offset = producer.send(new ProducerRecord<>(topic, "hello"))
                        .get()
                        .offset();
                consumer.subscribe(List.of(topic));
                assertEquals(offset, consumer.poll(WAIT).iterator().next().offset());
                consumer.commitSync();
            }
        }
    }

    @Test
    void rejectionsAreSpecificAndNotRetried() throws Exception {
        CertificateAuthority other = CertificateAuthority.openOrCreate(directory.resolve("other"));
        Instant yesterday = Instant.now().minus(Duration.ofDays(1));
        assertRejected(tls(), "CREDENTIALS_MISSING", "certificate, password, jwt");
        assertRejected(Map.of("bootstrap.servers", bootstrap()), "TLS_REQUIRED", "requires TLS");
        assertRejected(password("admin", "s3cret"), "CREDENTIALS_INVALID", "password is wrong");
        assertRejected(password("stranger", "s3cret"), "CREDENTIALS_INVALID", "password is wrong");
        assertRejected(token(yesterday), "CREDENTIALS_EXPIRED", "token has expired");
        assertRejected(certificate(ca.issue("old", List.of(), yesterday)), "CREDENTIALS_EXPIRED", "has expired");
        assertRejected(certificate(other.issue("eve", List.of(), LATER)), "CREDENTIALS_INVALID", "trusted CA");
        assertRejected(
                with(
                        certificate(alice),
                        "ssl.ca.location",
                        other.certificateFile().toString()),
                "TLS_HANDSHAKE_FAILED",
                "trusted CA");
        assertRejected(
                with(certificate(alice), "bootstrap.servers", "localhost:" + brokers.clientPort(1)),
                "TLS_HANDSHAKE_FAILED",
                "another host");
    }

    @Test
    void tlsOnAPlaintextPortIsNotRetried() throws Exception {
        try (LocalBrokers plain = new LocalBrokers(directory.resolve("plain"), 1, 1)) {
            plain.start(1);
            assertRejected(
                    tls("bootstrap.servers", "127.0.0.1:" + plain.clientPort(1)),
                    "TLS_HANDSHAKE_FAILED",
                    "does not use TLS");
        }
    }

    @Test
    void theHostCheckCanBeDisabledButNotTheChainCheck() throws IOException {
        Map<String, String> anyHost = with(certificate(alice), "ssl.endpoint.identification.algorithm", "");
        assertEquals(Status.Code.OK, metadataStatus("localhost:" + brokers.clientPort(1), anyHost));
        Path other =
                CertificateAuthority.openOrCreate(directory.resolve("other")).certificateFile();
        assertEquals(
                Status.Code.UNAVAILABLE,
                metadataStatus(
                        "localhost:" + brokers.clientPort(1), with(anyHost, "ssl.ca.location", other.toString())));
    }

    @Test
    void kafkasKeystoreOptionsWork() throws Exception {
        TlsIdentity identity = TlsIdentity.read(alice.certificate(), alice.key());
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry(
                "alice",
                identity.key(),
                "s3cret".toCharArray(),
                identity.chain().toArray(X509Certificate[]::new));
        store.setCertificateEntry("ca", Pem.read(trusted).certificates().getFirst());
        Path file = file("");
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, "s3cret".toCharArray());
        }
        Map<String, String> stores = Map.of(
                "security.protocol", "SSL",
                "ssl.keystore.location", file.toString(),
                "ssl.keystore.password", "s3cret",
                "ssl.truststore.location", file.toString(),
                "ssl.truststore.password", "s3cret",
                "ssl.enabled.protocols", "TLSv1.2");
        Map<String, String> inline = Map.of(
                "security.protocol", "SSL",
                "ssl.keystore.type", "PEM",
                "ssl.keystore.certificate.chain", Files.readString(alice.certificate()),
                "ssl.keystore.key", Files.readString(alice.key()).replace('\n', ' '),
                "ssl.truststore.certificates", Files.readString(trusted));
        String endpoint = "127.0.0.1:" + brokers.clientPort(1);
        assertEquals(Status.Code.OK, metadataStatus(endpoint, stores));
        assertEquals(Status.Code.OK, metadataStatus(endpoint, inline));
        ConfigException error = assertThrows(
                ConfigException.class, () -> ClientSecurity.of(with(stores, "ssl.keystore.password", "guess")));
        assertFalse(String.valueOf(error.getMessage()).contains("guess"), error::getMessage);
    }

    @Test
    void aClientPicksUpItsRenewedCertificate() throws IOException {
        Issued files = ca.issue("renewed", List.of(), Instant.now().minusSeconds(60));
        try (BalsaAdmin admin = new BalsaAdmin(certificate(files))) {
            assertThrows(AuthenticationException.class, admin::listTopics);
            ca.issue("renewed", List.of(), LATER);
            await().atMost(WAIT).ignoreException(AuthenticationException.class).untilAsserted(admin::listTopics);
        }
    }

    @Test
    void anExpiringCertificateIsReportedUntilItIsReplaced() throws Exception {
        Issued files = ca.issue("expiring", HOSTS, Instant.now().plus(Duration.ofDays(1)));
        try (LocalBrokers single = new LocalBrokers(directory.resolve("expiring"), 1, 1)
                        .option("ssl.certificate.location", files.certificate().toString())
                        .option("ssl.key.location", files.key().toString())
                        .option("ssl.reload.interval.ms", "50")
                        .option("peer.ssl.ca.location", trusted.toString());
                BalsaAdmin admin = new BalsaAdmin(tls("bootstrap.servers", "127.0.0.1:" + single.clientPort(1)))) {
            single.option("http.listener", "127.0.0.1:" + single.frontEndPort(1))
                    .start(1);
            Callable<Boolean> warns = () -> admin.describeCluster().warnings().stream()
                    .anyMatch(warning -> warning.kind().equals("CERTIFICATE_EXPIRING"));
            await().atMost(WAIT).until(warns);
            try (Socket socket = connect(single.frontEndPort(1))) {
                String sample = get(socket, "/metrics", "")
                        .lines()
                        .filter(line -> line.startsWith("balsa_certificate_remaining_seconds "))
                        .findAny()
                        .orElseThrow();
                assertEquals(86_400, Double.parseDouble(sample.substring(sample.indexOf(' '))), 300);
            }

            ca.issue("expiring", HOSTS, LATER);
            await().atMost(WAIT).until(() -> !warns.call());
        }
    }

    @Test
    void theConnectionLimitIsReportedInsideTls() throws Exception {
        try (LocalBrokers limited = new LocalBrokers(directory.resolve("limited"), 1, 1)
                .option("ssl.certificate.location", brokerFiles.certificate().toString())
                .option("ssl.key.location", brokerFiles.key().toString())
                .option("peer.ssl.ca.location", trusted.toString())
                .option("max.connections", "1")) {
            limited.start(1);
            String endpoint = "127.0.0.1:" + limited.clientPort(1);
            ManagedChannel first = channel(endpoint, tls());
            try {
                getMetadata(first);
                // On a busy machine the broker may close the connection before the handshake ends.
                await().atMost(WAIT).untilAsserted(() -> {
                    ManagedChannel second = channel(endpoint, tls());
                    StatusRuntimeException error = assertThrows(
                            StatusRuntimeException.class,
                            () -> ProduceServiceGrpc.newBlockingStub(second)
                                    .initProducer(InitProducerRequest.getDefaultInstance()));
                    second.shutdownNow();
                    assertTrue(String.valueOf(error.getMessage()).contains("raise max.connections"), error::toString);
                });
            } finally {
                first.shutdownNow();
            }
        }
    }

    @Test
    void thePeerListenerAcceptsOnlyBrokers() throws IOException {
        String peer = "127.0.0.1:" + brokers.peerPort(1);
        assertEquals(Status.Code.OK, metadataStatus(peer, certificate(brokerFiles)));

        Issued serverAndClient = ca.issue("web", HOSTS, LATER);
        Issued clientWithBrokerName =
                ca.issue("broker", List.of(), LATER, CertificateAuthority.files(directory, "fake"));
        Issued foreign =
                CertificateAuthority.openOrCreate(directory.resolve("other")).issue("broker", HOSTS, LATER);
        for (Issued files : List.of(alice, serverAndClient, clientWithBrokerName, foreign)) {
            assertEquals(Status.Code.UNAVAILABLE, metadataStatus(peer, certificate(files)), files::toString);
        }
        assertEquals(Status.Code.UNAVAILABLE, metadataStatus(peer, password("admin", PASSWORD)));
        assertEquals(Status.Code.UNAUTHENTICATED, metadataStatus(peer, Map.of()));
    }

    @Test
    void aBrokerVerifiesTheHostOfItsPeer() {
        ManagedChannel channel = brokers.node(2).network().calls().open("localhost:" + brokers.peerPort(1));
        try {
            StatusRuntimeException error = assertThrows(StatusRuntimeException.class, () -> getMetadata(channel));
            assertTrue(String.valueOf(HandshakeErrors.describe(error)).contains("another host"));
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void healthChecksNeedNoCredentials() {
        ManagedChannel channel = channel("127.0.0.1:" + brokers.clientPort(1), tls());
        try {
            assertEquals(
                    ServingStatus.SERVING,
                    HealthGrpc.newBlockingStub(channel)
                            .check(HealthCheckRequest.getDefaultInstance())
                            .getStatus());
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void theHttpListenerRequiresTls() throws Exception {
        try (Socket secure = connect(httpPort(1));
                Socket plain = new Socket("127.0.0.1", httpPort(1))) {
            assertTrue(get(secure, "/healthz", "").startsWith("HTTP/1.1 200"));
            String rejection = get(plain, "/healthz", "");
            assertTrue(rejection.startsWith("HTTP/1.1 400") && rejection.contains("use https://"), rejection);
        }
    }

    @Test
    void aScrapeNeedsALoginEvenWithoutAuthorization() throws Exception {
        try (Socket certified = connect(httpPort(1));
                Socket intruder = connect(httpPort(1))) {
            assertTrue(get(certified, "/metrics", "").startsWith("HTTP/1.1 200"));
            assertTrue(get(intruder, "/metrics", "Authorization: Bearer forged\r\n")
                    .startsWith("HTTP/1.1 401"));
        }
    }

    @Test
    void aStreamEndsWhenItsTokenExpires() throws Exception {
        // Accepted for another 4 s, because of the allowance for clock skew.
        Map<String, String> login = token(LATER);
        ManagedChannel channel = channel("127.0.0.1:" + brokers.clientPort(1), login);
        try {
            getMetadata(channel);
            Path file = Path.of(Objects.requireNonNull(login.get("sasl.oauthbearer.token.file")));
            await().atMost(WAIT).until(() -> {
                replace(file, issuer.token("carol", Instant.now().minusSeconds(26)));
                return String.valueOf(openStream(channel)
                                .completeOnTimeout(Status.OK, 6, TimeUnit.SECONDS)
                                .get()
                                .getDescription())
                        .contains("token of this stream has expired");
            });
            StatusRuntimeException later = assertThrows(StatusRuntimeException.class, () -> getMetadata(channel));
            assertEquals(
                    "CREDENTIALS_EXPIRED",
                    Objects.requireNonNull(later.getTrailers()).get(GrpcErrors.REASON_TRAILER));
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void anHttpStreamEndsWhenItsTokenExpires() throws Exception {
        String body = "{\"target\":{\"topic\":\"" + createTopic() + "\"}}";
        // Repeats if the token, which is accepted for 4 s, has expired before the stream opens.
        await().atMost(WAIT).until(() -> {
            try (Socket socket = connect(httpPort(1))) {
                String request = String.join(
                        "\r\n",
                        "POST /balsa.v1.FetchService/Subscribe HTTP/1.0",
                        "Host: localhost",
                        "Content-Type: application/json",
                        "Authorization: Bearer "
                                + issuer.token("carol", Instant.now().minusSeconds(26)),
                        "Content-Length: " + body.length(),
                        "",
                        body);
                socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
                return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                        .contains("token of this stream has expired");
            }
        });
    }

    /** Replaces the CA and every certificate, as the reference page describes, and then restarts a broker. */
    @Test
    @Order(Integer.MAX_VALUE)
    void certificatesRotateUnderLoadWithoutAFailedRequest() throws Exception {
        String topic = createTopic();
        CertificateAuthority next = CertificateAuthority.openOrCreate(directory.resolve("next"));
        String both = Files.readString(ca.certificateFile()) + Files.readString(next.certificateFile());
        Map<String, String> login =
                with(password("admin", PASSWORD), "ssl.ca.location", file(both).toString());
        AtomicBoolean stop = new AtomicBoolean();
        AtomicInteger acknowledged = new AtomicInteger();
        AtomicInteger connections = new AtomicInteger();
        // Without retries, so that any failed request shows.
        Map<String, String> once = with(with(certificate(alice), "retries", "0"), "enable.idempotence", "false");
        FutureTask<Void> writer = background(() -> {
            try (var producer = producer(once)) {
                while (!stop.get()) {
                    producer.send(new ProducerRecord<>(topic, "x".repeat(20_000)))
                            .get();
                    acknowledged.incrementAndGet();
                }
            }
        });
        FutureTask<Void> connector = background(() -> {
            while (!stop.get()) {
                String endpoint = "127.0.0.1:" + brokers.clientPort(1 + connections.incrementAndGet() % 3);
                assertEquals(Status.Code.OK, metadataStatus(endpoint, login));
            }
        });
        Runnable awaitTraffic = () -> {
            int records = acknowledged.get() + 20;
            int opened = connections.get() + 6;
            await().atMost(WAIT)
                    .until(() -> writer.isDone()
                            || connector.isDone()
                            || (acknowledged.get() > records && connections.get() > opened));
        };
        try {
            awaitTraffic.run();
            replace(trusted, both);
            // A key that does not match the certificate yet must not be used.
            Issued staged = next.issue("broker", HOSTS, LATER);
            replace(brokerFiles.key(), Files.readString(staged.key()));
            awaitTraffic.run();
            replace(brokerFiles.certificate(), Files.readString(staged.certificate()));
            X509Certificate expected =
                    Pem.read(staged.certificate()).certificates().getFirst();
            for (int id = 1; id <= 3; id++) {
                for (int port : List.of(brokers.clientPort(id), brokers.peerPort(id), httpPort(id))) {
                    await().atMost(WAIT).until(() -> expected.equals(servedCertificate(port)));
                }
            }
            awaitTraffic.run();
            replace(trusted, Files.readString(next.certificateFile()));
            for (int id = 1; id <= 3; id++) {
                String endpoint = "127.0.0.1:" + brokers.clientPort(id);
                await().atMost(WAIT)
                        .until(() -> metadataStatus(endpoint, certificate(alice)) == Status.Code.UNAUTHENTICATED);
            }
            awaitTraffic.run();
        } finally {
            stop.set(true);
        }
        writer.get();
        connector.get();
        System.out.println(acknowledged + " records and " + connections + " new connections during the rotation");

        brokers.stop(3);
        brokers.start(3);
        await().atMost(WAIT).until(() -> brokers.node(3).isReady());
        try (var consumer = consumer(login)) {
            TopicPartition partition = new TopicPartition(topic, 0);
            assertEquals(
                    acknowledged.longValue(),
                    consumer.endOffsets(List.of(partition)).get(partition));
        }
    }

    private void assertRejected(Map<String, String> options, String reason, String explanation) {
        List<Executable> calls = new ArrayList<>();
        try (BalsaAdmin admin = new BalsaAdmin(with(options, "default.api.timeout.ms", "3600000"));
                var producer = producer(options);
                var transactional = producer(with(options, "transactional.id", "t"));
                var member = consumer(with(options, "group.id", "g"));
                var reader = consumer(options)) {
            calls.add(admin::listTopics);
            calls.add(() -> {
                try {
                    producer.send(new ProducerRecord<>("t", "x")).get();
                } catch (ExecutionException e) {
                    throw Objects.requireNonNull(e.getCause());
                }
            });
            calls.add(transactional::initTransactions);
            calls.add(() -> {
                member.subscribe(List.of("t"));
                member.poll(FOREVER);
            });
            calls.add(() -> reader.partitionsFor("t", FOREVER));
            calls.add(() -> {
                reader.assign(List.of(new TopicPartition("t", 0)));
                reader.poll(FOREVER);
            });
            for (int i = 0; i < calls.size(); i++) {
                AuthenticationException error =
                        assertThrows(AuthenticationException.class, calls.get(i), reason + " " + i);
                String message = String.valueOf(error.getMessage());
                assertFalse(message.contains("s3cret"), message);
                // The failures of the earlier clients may exhaust the limit.
                if (i == 0 || !error.reason().equals("TOO_MANY_FAILED_LOGINS")) {
                    assertEquals(reason, error.reason(), message);
                    assertTrue(message.contains(explanation), message);
                }
            }
        }
    }

    private String createTopic() {
        String topic = "topic-" + names.incrementAndGet();
        try (BalsaAdmin admin = new BalsaAdmin(certificate(alice))) {
            assertNotNull(admin.createTopic(new NewTopic(topic, 1, 3, Map.of())));
        }
        return topic;
    }

    private static CompletableFuture<Status> openStream(ManagedChannel channel) {
        CompletableFuture<Status> ended = new CompletableFuture<>();
        var _ = ProduceServiceGrpc.newStub(channel).produceStream(new StreamObserver<>() {
            @Override
            public void onNext(ProduceStreamResponse response) {}

            @Override
            public void onError(Throwable error) {
                ended.complete(Status.fromThrowable(error));
            }

            @Override
            public void onCompleted() {
                ended.complete(Status.OK);
            }
        });
        return ended;
    }

    /** One call on a new connection, without retries. */
    private static Status.Code metadataStatus(String endpoint, Map<String, String> options) {
        ManagedChannel channel = channel(endpoint, options);
        try {
            getMetadata(channel);
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        } finally {
            channel.shutdownNow();
        }
    }

    private static void getMetadata(ManagedChannel channel) {
        var _ = MetadataServiceGrpc.newBlockingStub(channel).getMetadata(GetMetadataRequest.getDefaultInstance());
    }

    private static ManagedChannel channel(String endpoint, Map<String, String> options) {
        return GrpcChannels.builder(endpoint, ClientSecurity.of(options))
                .disableRetry()
                .build();
    }

    private X509Certificate servedCertificate(int port) throws Exception {
        try (SSLSocket socket = connect(port, "h2")) {
            return assertInstanceOf(X509Certificate.class, socket.getSession().getPeerCertificates()[0]);
        }
    }

    private SSLSocket connect(int port) throws IOException, GeneralSecurityException {
        return connect(port, "http/1.1");
    }

    private SSLSocket connect(int port, String protocol) throws IOException, GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                TlsIdentity.read(brokerFiles.certificate(), brokerFiles.key())
                        .keyManagers()
                        .getKeyManagers(),
                new TrustManager[] {Trust.of(Pem.read(trusted).certificates())},
                null);
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {protocol});
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }

    private static String get(Socket socket, String path, String headers) throws IOException {
        socket.getOutputStream()
                .write(("GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n" + headers + "\r\n")
                        .getBytes(StandardCharsets.US_ASCII));
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static FutureTask<Void> background(Executable work) {
        FutureTask<Void> task = new FutureTask<>(() -> assertDoesNotThrow(work), null);
        Thread.ofPlatform().daemon().start(task);
        return task;
    }

    private static BalsaProducer<String, String> producer(Map<String, String> options) {
        return new BalsaProducer<>(
                with(options, "max.block.ms", "3600000"), new StringSerializer(), new StringSerializer());
    }

    private static BalsaConsumer<String, String> consumer(Map<String, String> options) {
        return new BalsaConsumer<>(
                with(options, "auto.offset.reset", "earliest"), new StringDeserializer(), new StringDeserializer());
    }

    private Map<String, String> certificate(Issued files) {
        return tls(
                "ssl.certificate.location",
                files.certificate().toString(),
                "ssl.key.location",
                files.key().toString());
    }

    private Map<String, String> password(String user, String password) {
        return tls("security.protocol", "SASL_SSL", "sasl.username", user, "sasl.password", password);
    }

    private Map<String, String> token(Instant expiry) throws IOException, JOSEException {
        Path file = file(issuer.token("carol", expiry));
        return tls("security.protocol", "SASL_SSL", "sasl.oauthbearer.token.file", file.toString());
    }

    private Map<String, String> tls(String... namesAndValues) {
        Map<String, String> options = new HashMap<>(Map.of(
                "bootstrap.servers", bootstrap(), "security.protocol", "SSL", "ssl.ca.location", trusted.toString()));
        for (int i = 0; i < namesAndValues.length; i += 2) {
            options.put(namesAndValues[i], namesAndValues[i + 1]);
        }
        return options;
    }

    private static Map<String, String> with(Map<String, String> options, String name, String value) {
        Map<String, String> more = new HashMap<>(options);
        more.put(name, value);
        return more;
    }

    private String bootstrap() {
        return Stream.of(1, 2, 3)
                .map(id -> "127.0.0.1:" + brokers.clientPort(id))
                .collect(Collectors.joining(","));
    }

    private int httpPort(int id) {
        return brokers.clientPort(id + 3);
    }

    private Path file(String text) throws IOException {
        return Files.writeString(directory.resolve("file-" + names.incrementAndGet()), text);
    }

    private void replace(Path target, String text) throws IOException {
        Files.move(file(text), target, StandardCopyOption.ATOMIC_MOVE);
    }
}
