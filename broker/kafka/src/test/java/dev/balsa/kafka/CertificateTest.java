package dev.balsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.broker.security.access.AuditLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A broker that accepts only certificates. A client would retry a plain disconnect until its timeout. */
@Tag("full")
@Timeout(240)
class CertificateTest {
    private static final Instant LATER = Instant.now().plus(Duration.ofDays(30));

    private static CertificateAuthority ca;
    private static CertificateAuthority.Issued valid;
    private static CertificateAuthority.Issued foreign;
    private static KafkaTestCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        ca = CertificateAuthority.openOrCreate(directory.resolve("ca"));
        valid = ca.issue("alice", List.of(), LATER);
        foreign = CertificateAuthority.openOrCreate(directory.resolve("other")).issue("mallory", List.of(), LATER);
        CertificateAuthority.Issued broker = ca.issue("broker", List.of("127.0.0.1"), LATER);
        cluster = new KafkaTestCluster(
                directory,
                1,
                Map.of(
                        "ssl.certificate.location", broker.certificate().toString(),
                        "ssl.key.location", broker.key().toString(),
                        "ssl.ca.location", ca.certificateFile().toString(),
                        "peer.ssl.ca.location", ca.certificateFile().toString(),
                        "peer.ssl.allowed.names", "broker",
                        "authentication.methods", "certificate"));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static Map<String, Object> tls(String protocol) {
        return new HashMap<>(Map.of(
                "security.protocol",
                "SSL",
                "ssl.enabled.protocols",
                protocol,
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                ca.certificateFile().toString()));
    }

    private static Map<String, Object> tls(String protocol, CertificateAuthority.Issued identity) throws IOException {
        Map<String, Object> options = tls(protocol);
        options.put("ssl.keystore.type", "PEM");
        options.put("ssl.keystore.key", Files.readString(identity.key()));
        options.put("ssl.keystore.certificate.chain", Files.readString(identity.certificate()));
        return options;
    }

    /** Returns the error of the TLS library. */
    private static String assertFailsHandshake(Map<String, Object> options) {
        try (Admin admin = cluster.admin(options)) {
            return assertInstanceOf(
                            SslAuthenticationException.class,
                            assertThrows(
                                            ExecutionException.class,
                                            admin.listTopics().names()::get)
                                    .getCause())
                    .getCause()
                    .getMessage();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void onlyAValidCertificatePassesTheHandshake(String protocol) throws Exception {
        try (Admin admin = cluster.admin(tls(protocol, valid))) {
            assertEquals(Set.of(), admin.listTopics().names().get());
        }
        String alert = assertFailsHandshake(tls(protocol, foreign));
        assertTrue(alert.contains("certificate"), alert);
        assertFailsHandshake(tls(protocol));
    }

    @Test
    void aRejectedCertificateIsAudited() throws Exception {
        Queue<String> events = new ConcurrentLinkedQueue<>();
        var collector = new AppenderBase<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent event) {
                events.add(event.getFormattedMessage());
            }
        };
        collector.start();
        var audit = (Logger) LoggerFactory.getLogger(AuditLog.LOGGER);
        Level before = audit.getLevel();
        audit.setLevel(Level.INFO);
        audit.addAppender(collector);
        try {
            assertFailsHandshake(tls("TLSv1.3", foreign));
            KafkaTestCluster.eventually(() -> assertTrue(
                    events.stream()
                            .anyMatch(event -> event.contains("certificate:mallory")
                                    && event.contains("not signed by a trusted CA")),
                    events::toString));
        } finally {
            audit.detachAppender(collector);
            audit.setLevel(before);
        }
    }
}
