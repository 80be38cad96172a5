package dev.balsa.broker.security;

import dev.balsa.broker.config.PeerTlsMode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;

/** Creates the TLS settings of brokers for tests in other packages. */
public final class TestPeerTls {
    private TestPeerTls() {}

    /** @param directory holds the CA, which is created if it is missing */
    public static PeerTls issue(Path directory, String host, PeerTlsMode mode) throws IOException {
        var ca = CertificateAuthority.openOrCreate(directory);
        var own = ca.issue("broker", List.of(host), Instant.now().plus(Duration.ofDays(30)));
        return new PeerTls(
                new SecuritySettings.PeerFiles(
                        own.certificate(), own.key(), ca.certificateFile(), Set.of(), List.of(), mode),
                InstantSource.system());
    }
}
