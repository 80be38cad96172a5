package dev.balsa.cli.certificate;

import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Profile;
import dev.balsa.cli.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "issue",
        description = {
            "Writes a certificate to NAME.pem and its key to NAME.key, replacing both.",
            "Creates the CA if the directory has none."
        },
        footer = {
            "",
            "Examples:",
            "  balsa certificate issue alice",
            "  balsa certificate issue broker --common-name balsa-broker --host localhost --host 127.0.0.1"
        })
final class IssueCommand implements Callable<Integer> {
    private static final int MAX_DAYS = 3_650;

    @Mixin
    private Terminal terminal = new Terminal();

    @Parameters(paramLabel = "NAME", description = "Name of the files, and of the user unless --common-name is given.")
    private String name = "";

    @Option(names = "--common-name", paramLabel = "CN", description = "Common name of the subject (default: NAME).")
    private @Nullable String commonName;

    @Option(
            names = "--host",
            paramLabel = "H",
            split = ",",
            description =
                    "DNS name or IP address of a broker; may be repeated. Without it, the certificate is a client's.")
    private List<String> hosts = new ArrayList<>();

    @Option(
            names = "--dir",
            paramLabel = "D",
            description = "Directory of the CA (default: that of the last balsa up --secure).")
    private @Nullable Path directory;

    @Option(names = "--days", paramLabel = "N", description = "Validity, 1 to 3650 days (default: 365).")
    private int days = 365;

    @Override
    public Integer call() throws IOException {
        if (!name.matches("\\w[\\w.@-]{0,63}") || name.equalsIgnoreCase(CertificateAuthority.NAME)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "NAME must have 1 to 64 letters, digits, dots, hyphens, underscores or @, and not be ca",
                    "balsa certificate issue alice");
        }
        if (days < 1 || days > MAX_DAYS) {
            throw new CommandFailure(ExitCode.USAGE, "--days must be 1 to " + MAX_DAYS, "--days 365");
        }
        Path chosen = (directory != null ? directory : localAuthority()).toAbsolutePath();
        CertificateAuthority authority = CertificateAuthority.openOrCreate(chosen);
        CertificateAuthority.Issued issued = authority.issue(
                commonName != null ? commonName : name,
                hosts,
                Instant.now().plus(Duration.ofDays(days)),
                CertificateAuthority.files(chosen, name));
        terminal.result(
                Json.of("certificate", issued.certificate(), "key", issued.key(), "ca", authority.certificateFile()),
                "certificate: " + issued.certificate(),
                "key: " + issued.key(),
                "CA: " + authority.certificateFile());
        return ExitCode.OK;
    }

    private static Path localAuthority() throws IOException {
        Path cluster = Profile.load(System.getenv()).clusterDirectory();
        if (cluster == null || !Files.isDirectory(cluster.resolve(Profile.SECURITY_DIRECTORY))) {
            throw new CommandFailure(
                    ExitCode.USAGE, "there is no secure local cluster", "--dir DIRECTORY, or balsa up --secure");
        }
        return cluster.resolve(Profile.SECURITY_DIRECTORY);
    }
}
