package dev.balsa.cli.backup;

import java.nio.file.Path;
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

    /** Returns an empty string for the cluster's own store. */
    String url() {
        return from.startsWith("/") ? Path.of(from).toUri().toString() : from;
    }
}
