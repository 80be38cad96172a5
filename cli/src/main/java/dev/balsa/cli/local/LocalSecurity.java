package dev.balsa.cli.local;

import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.broker.security.CertificateAuthority.Issued;
import dev.balsa.cli.Profile;
import dev.balsa.client.config.SecurityOptions;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/** The CA and certificates of a local cluster that was created with {@code --secure}. */
public final class LocalSecurity {
    private static final String ADMIN = "admin";
    private static final String BROKER_FILES = "broker";
    private static final String BROKER_NAME = "balsa-broker";
    private static final Duration VALIDITY = Duration.ofDays(825);

    private final Path directory;

    public LocalSecurity(Path clusterDirectory) {
        directory = clusterDirectory.toAbsolutePath().resolve(Profile.SECURITY_DIRECTORY);
    }

    Path directory() {
        return directory;
    }

    /**
     * Creates the CA, one certificate for all brokers, and the administrator's certificate and client options.
     *
     * @param hosts the brokers' DNS names and IP addresses
     */
    public void create(List<String> hosts, String bootstrap) throws IOException {
        CertificateAuthority authority = CertificateAuthority.openOrCreate(directory);
        authority.issue(BROKER_NAME, hosts, Instant.now().plus(VALIDITY), files(BROKER_FILES));
        authority.issue(ADMIN, List.of(), Instant.now().plus(VALIDITY));
        Properties options = new Properties();
        options.putAll(adminOptions());
        options.setProperty("bootstrap.servers", bootstrap);
        StringWriter text = new StringWriter();
        options.store(text, "Client options of User:" + ADMIN);
        DurableFile.write(directory.resolve(ADMIN + ".properties"), text.toString());
    }

    public Map<String, String> brokerOptions() {
        String ca = files(CertificateAuthority.NAME).certificate().toString();
        Map<String, String> options = new LinkedHashMap<>();
        options.put(
                "ssl.certificate.location", files(BROKER_FILES).certificate().toString());
        options.put("ssl.key.location", files(BROKER_FILES).key().toString());
        options.put("ssl.ca.location", ca);
        options.put("peer.ssl.ca.location", ca);
        options.put("peer.ssl.allowed.names", BROKER_NAME);
        options.put("authentication.methods", "certificate,password");
        options.put("authorization.enable", "true");
        // The second name applies with ssl.principal.mapping.rules=DEFAULT.
        options.put("super.users", "User:admin;User:CN=admin");
        return options;
    }

    /** The client options that authenticate as the administrator. */
    public Map<String, String> adminOptions() {
        return Map.of(
                SecurityOptions.SECURITY_PROTOCOL, "SSL",
                SecurityOptions.CA_LOCATION,
                        files(CertificateAuthority.NAME).certificate().toString(),
                SecurityOptions.CERTIFICATE_LOCATION, files(ADMIN).certificate().toString(),
                SecurityOptions.KEY_LOCATION, files(ADMIN).key().toString());
    }

    private Issued files(String name) {
        return CertificateAuthority.files(directory, name);
    }
}
