package dev.balsa.cli.backup;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.BackupAdmin;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that selects the object store from which a backup is read. */
final class Source {
    @Option(
            names = "--from",
            paramLabel = "URL",
            description =
                    "Object store to read instead of the cluster's own: s3://BUCKET/PREFIX, or an absolute path"
                            + " on the brokers. The brokers use their own S3 endpoint and credentials, and write nothing there.")
    private String from = "";

    @Option(
            names = "--as-of",
            paramLabel = "TIME",
            description = "Read a versioned bucket as it was at this time, before its objects were deleted or"
                    + " overwritten: 2026-03-01T04:00:00Z, or -2h for two hours ago.")
    private @Nullable String asOf;

    /** Returns an empty string for the cluster's own store as it is now. */
    String url(BackupAdmin backups) {
        String url = from.startsWith("/") ? Path.of(from).toUri().toString() : from;
        if (asOf == null) {
            return url;
        }
        Instant time = time(asOf);
        String store = url.isEmpty() ? backups.status().storeUrl() : url;
        if (!store.startsWith("s3:")) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--as-of needs a versioned S3 bucket", "--from s3://BUCKET/PREFIX");
        }
        return store + "?as-of=" + time;
    }

    private static Instant time(String text) {
        try {
            Instant time = Units.isTimeAgo(text)
                    ? Instant.now().minus(Units.duration(text.substring(1)))
                    : Instant.parse(text);
            if (time.isAfter(Instant.now())) {
                throw new CommandFailure(ExitCode.USAGE, text + " is in the future", "--as-of -2h");
            }
            return time;
        } catch (DateTimeParseException | IllegalArgumentException e) {
            throw new CommandFailure(ExitCode.USAGE, "'" + text + "' is not a time", "--as-of 2026-03-01T04:00:00Z");
        }
    }
}
