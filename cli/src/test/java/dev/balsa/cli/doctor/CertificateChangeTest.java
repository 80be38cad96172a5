package dev.balsa.cli.doctor;

import static org.awaitility.Awaitility.await;

import dev.balsa.broker.security.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Breaks the peer certificates of a running cluster, whose open connections keep working. */
@Tag("full")
@Timeout(600)
class CertificateChangeTest {

    private static final List<Integer> BROKERS = List.of(1, 2, 3);
    private static final List<String> HOSTS = List.of("127.0.0.1");

    private final Path directory;
    private final Deployment site;

    CertificateChangeTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        site = new Deployment(directory);
    }

    @AfterEach
    void stop() {
        site.close();
    }

    private CertificateAuthority.Issued files(int id) {
        return CertificateAuthority.files(directory, "peer-" + id);
    }

    private Path trusted(int id) {
        return directory.resolve("trusted-" + id);
    }

    private void start(int id, String names) throws Exception {
        site.start(
                id,
                BROKERS,
                Map.of(
                        "peer.ssl.certificate.location", files(id).certificate().toString(),
                        "peer.ssl.key.location", files(id).key().toString(),
                        "peer.ssl.ca.location", trusted(id).toString(),
                        "peer.ssl.allowed.names", names,
                        // Only the checks themselves can pick up the changes.
                        "ssl.reload.interval.ms", "3600000"));
    }

    private Deployment.Run balsa(String command) {
        return site.balsa(site.address(1, Deployment.GRPC), command);
    }

    private void awaitHealthy() {
        await().atMost(Deployment.WAIT)
                .untilAsserted(() -> balsa("cluster health").expect(0));
    }

    @Test
    void stopIsUnsafeUntilTheNextHandshakeWouldSucceed() throws Exception {
        for (int id : BROKERS) {
            site.ca.issue("broker", HOSTS, Deployment.inDays(99), files(id));
            Files.copy(site.ca.certificateFile(), trusted(id));
            start(id, id == 3 ? "broker" : "broker,renamed");
        }
        site.awaitReady();
        awaitHealthy();

        Files.delete(files(2).key());
        balsa("broker safe-to-stop 2").expect(4, "CERTIFICATE_FILES_UNUSABLE: on broker 2.*peer-2.key");
        balsa("broker safe-to-stop 2 --ignore CERTIFICATE_FILES_UNUSABLE").expect(0);
        balsa("broker safe-to-stop 1 -o json").expect(0, "\"safe\":true");

        site.ca.issue("broker", List.of("elsewhere"), Deployment.inDays(99), files(2));
        balsa("broker safe-to-stop 1").expect(4, "PEER_CERTIFICATE_REJECTED: .*broker 2.*does not name 127.0.0.1");

        CertificateAuthority next = CertificateAuthority.openOrCreate(directory.resolve("next"));
        String both = Files.readString(site.ca.certificateFile()) + Files.readString(next.certificateFile());
        Files.writeString(trusted(1), both);
        Files.writeString(trusted(2), both);
        next.issue("broker", HOSTS, Deployment.inDays(99), files(2));
        balsa("cluster health").expect(10, "broker 3 rejects .* brokers .2.*peer.ssl.ca.location on broker 3");
        balsa("broker safe-to-stop 3").expect(4, "PEER_CERTIFICATE_REJECTED");
        Files.writeString(trusted(3), both);
        awaitHealthy();

        next.issue("renamed", HOSTS, Deployment.inDays(99), files(2));
        balsa("broker safe-to-stop 2").expect(4, "PEER_NAME_REJECTED: broker 3");
        balsa("broker safe-to-stop 3").expect(0);
        start(3, "broker,renamed");
        awaitHealthy();
    }
}
