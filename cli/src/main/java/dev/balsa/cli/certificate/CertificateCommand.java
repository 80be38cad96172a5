package dev.balsa.cli.certificate;

import picocli.CommandLine.Command;

@Command(
        name = "certificate",
        description = "Issues TLS certificates from a CA in a local directory.",
        subcommands = IssueCommand.class)
public final class CertificateCommand {}
