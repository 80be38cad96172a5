package dev.balsa.broker.server;

import static dev.balsa.broker.server.AuthorizedCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.PeerTlsMode;
import dev.balsa.broker.security.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Brokers at different steps of turning on TLS between them. */
@Tag("full")
@SuppressWarnings("NullAway.Init") // Set by JUnit.
class PeerTlsModeTest {
    @TempDir
    private Path directory;

    @Test
    void adjacentModesFormAClusterAndKeepItInBothDirections() throws Exception {
        try (var brokers = new LocalBrokers(directory, 2, 2)) {
            brokers.launch(1, options(1, "accept"));
            brokers.launch(2, options(2, "prefer"));
            awaitReady(brokers);
            for (String step : List.of("1 require", "1 accept", "2 off", "2 prefer")) {
                int id = Integer.parseInt(step.substring(0, 1));
                brokers.stop(id);
                brokers.launch(id, options(id, step.substring(2)));
                awaitReady(brokers);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"prefer, off", "accept, require"})
    void aSkippedStepIsExplained(String own, String other) throws Exception {
        try (var brokers = new LocalBrokers(directory, 2, 2)) {
            brokers.launch(2, options(2, other));
            brokers.launch(1, options(1, own));
            eventually(() -> {
                String waiting = brokers.node(1).waitingFor().toString();
                assertTrue(waiting.contains(PeerTlsMode.REMEDY), waiting);
            });
        }
    }

    /** A restarted broker is ready once both have committed its registration. */
    private static void awaitReady(LocalBrokers brokers) {
        eventually(() -> assertTrue(brokers.node(1).isReady() && brokers.node(2).isReady()));
    }

    private Map<String, String> options(int id, String mode) throws IOException {
        if (mode.equals("off")) {
            return Map.of();
        }
        CertificateAuthority ca = CertificateAuthority.openOrCreate(directory.resolve("ca"));
        CertificateAuthority.Issued own =
                ca.issue("broker-" + id, List.of("127.0.0.1"), Instant.now().plus(Duration.ofDays(30)));
        return Map.of(
                "peer.ssl.mode", mode,
                "peer.ssl.ca.location", ca.certificateFile().toString(),
                "peer.ssl.certificate.location", own.certificate().toString(),
                "peer.ssl.key.location", own.key().toString());
    }
}
