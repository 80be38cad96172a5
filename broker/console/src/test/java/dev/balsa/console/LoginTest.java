package dev.balsa.console;

import static dev.balsa.client.admin.AclBinding.Operation.DESCRIBE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.broker.server.LocalBrokers;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.AclBinding.ResourceType;
import dev.balsa.client.admin.BalsaAdmin;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A browser sends a password only after a challenge. Broker 2 also admits anonymous clients, which the ACLs deny. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LoginTest {
    private static final String PASSWORD = "secret";

    private LocalBrokers brokers;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        CertificateAuthority authority = CertificateAuthority.openOrCreate(directory.resolve("certificates"));
        CertificateAuthority.Issued broker =
                authority.issue("broker", List.of("127.0.0.1"), Instant.now().plus(Duration.ofDays(365)));
        String trusted = authority.certificateFile().toString();
        brokers = new LocalBrokers(directory, 2, 2);
        for (int id = 1; id <= 2; id++) {
            brokers.launch(
                    id,
                    Map.of(
                            "ssl.certificate.location",
                            broker.certificate().toString(),
                            "ssl.key.location",
                            broker.key().toString(),
                            "peer.ssl.ca.location",
                            trusted,
                            "http.ssl.enable",
                            "false",
                            "authentication.methods",
                            id == 1 ? "password" : "password,anonymous",
                            "authorization.enable",
                            "true",
                            "http.listener",
                            "127.0.0.1:" + brokers.frontEndPort(id),
                            "bootstrap.admin.password.file",
                            Files.writeString(directory.resolve("password"), PASSWORD)
                                    .toString()));
        }
        eventually(() -> assertTrue(brokers.node(1).isReady() && brokers.node(2).isReady()));
        Map<String, Object> options = Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + brokers.clientPort(1),
                "security.protocol",
                "SASL_SSL",
                "ssl.ca.location",
                trusted,
                "sasl.mechanism",
                "PLAIN",
                "sasl.username",
                "admin",
                "sasl.password",
                PASSWORD);
        try (BalsaAdmin admin = new BalsaAdmin(options)) {
            admin.security().setUser("guest", PASSWORD);
            admin.security().setUser("operator", PASSWORD);
            admin.security()
                    .createAcls(List.of(AclBinding.allow(
                            "User:operator", DESCRIBE, ResourceType.CLUSTER, AclBinding.CLUSTER_NAME)));
        }
    }

    @AfterAll
    void stop() {
        brokers.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET /healthz", "GET /readyz", "GET /"})
    void probesAndThePageNeedNoCredentials(String request) {
        eventually(() -> assertEquals(200, send(1, request, "").status()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET /metrics", "POST /balsa.v1.ClusterService/GetCluster"})
    void dataNeedsALoginAndARight(String request) throws Exception {
        for (int broker : List.of(1, 2)) {
            eventually(() -> assertEquals(200, send(broker, request, "operator").status()));
            assertEquals(403, send(broker, request, "guest").status());
            for (String user : List.of("", "stranger")) {
                Reply reply = send(broker, request, user);
                assertEquals(401, reply.status(), reply::text);
                assertTrue(reply.head().contains("WWW-Authenticate: Basic"), reply::head);
            }
        }
    }

    private Reply send(int broker, String request, String user) throws IOException {
        String credentials =
                Base64.getEncoder().encodeToString((user + ":" + PASSWORD).getBytes(StandardCharsets.UTF_8));
        return Reply.request(
                brokers.frontEndPort(broker),
                request,
                request.startsWith("POST") ? "{}" : "",
                "Host: localhost",
                "Content-Type: application/json",
                user.isEmpty() ? "Accept: */*" : "Authorization: Basic " + credentials);
    }

    private static void eventually(ThrowingRunnable assertion) {
        Awaitility.await().atMost(Duration.ofSeconds(60)).untilAsserted(assertion);
    }
}
