package dev.balsa.cli.perf;

import picocli.CommandLine.Command;

@Command(
        name = "perf",
        description = {
            "Measures a cluster's throughput and latency.",
            "Latency is measured from each record's scheduled send time, which avoids coordinated omission."
        },
        subcommands = {PerfProduceCommand.class, PerfConsumeCommand.class, PerfEndToEndCommand.class})
public final class PerfCommand {}
