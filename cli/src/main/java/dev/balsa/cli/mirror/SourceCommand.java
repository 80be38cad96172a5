package dev.balsa.cli.mirror;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Table;
import dev.balsa.cli.Units;
import dev.balsa.client.config.SecurityRules;
import dev.balsa.common.record.CompressionType;
import dev.balsa.mirror.Findings;
import dev.balsa.mirror.GrpcTransport;
import dev.balsa.mirror.KafkaSource;
import dev.balsa.mirror.Mirror;
import dev.balsa.mirror.MirrorSettings;
import dev.balsa.mirror.Selection;
import dev.balsa.mirror.Tally;
import dev.balsa.mirror.ThreadScheduler;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A command that reads the source too. All take the same options, so that one list of them serves each step. */
abstract class SourceCommand extends CopyCommand {
    @Option(
            names = "--source",
            paramLabel = "HOST:PORT,...",
            description = "Bootstrap brokers of the source: Kafka, or the Kafka listener of Balsa.")
    private @Nullable String source;

    @Option(
            names = "--source-config",
            paramLabel = "FILE",
            description = "Properties of Kafka's clients for the source, such as those of TLS and SASL.")
    private @Nullable Path sourceConfig;

    @Option(
            names = "--groups",
            split = COMMA,
            splitSynopsisLabel = ",",
            paramLabel = "REGEX",
            description = "Groups whose whole name matches (default: all).")
    private List<Pattern> groups = new ArrayList<>();

    @Option(
            names = "--exclude-groups",
            split = COMMA,
            splitSynopsisLabel = ",",
            paramLabel = "REGEX",
            description = "Groups to leave out.")
    private List<Pattern> excludedGroups = new ArrayList<>();

    @Option(names = "--acls", description = "Include the source's ACLs.")
    private boolean acls;

    @Option(names = "--quotas", description = "Include the source's quotas.")
    private boolean quotas;

    @Option(
            names = "--exclude-settings",
            paramLabel = "REGEX",
            description =
                    "ACLs, quotas and group options to leave out, by their whole printed name, such as 'ACL .* for User:test .*'; may be repeated.")
    private List<Pattern> excludedSettings = new ArrayList<>();

    @Option(
            names = "--rate-limit",
            paramLabel = "SIZE",
            converter = Units.Size.class,
            description = "Compressed bytes to write per second, such as 20MiB (default: no limit).")
    private int rateLimit;

    @Option(
            names = "--compression",
            paramLabel = "CODEC",
            description =
                    "none, gzip, snappy, lz4 or zstd, for topics whose compression.type names no codec (default: zstd).")
    private CompressionType compression = CompressionType.ZSTD;

    @Option(
            names = "--replication-factor",
            paramLabel = "N",
            description = "Replicas of new topics (default: that of the copy's cluster).")
    private int replicationFactor;

    @Option(
            names = "--accept-gap",
            split = ",",
            paramLabel = "TOPIC[-PARTITION]",
            description =
                    "Continue at the source's log start if its retention has overtaken the mirror. The copy's older records are deleted.")
    private List<String> acceptedGaps = new ArrayList<>();

    /** Returns the client options of the copy, once one of its brokers responds. */
    Map<String, String> copyOptions() throws IOException {
        return connection.connect(terminal);
    }

    @Override
    final Selection groups() {
        return new Selection(groups, excludedGroups);
    }

    final <T> T withMirror(ThreadScheduler scheduler, Function<Mirror, T> command) throws IOException {
        var writes = new MirrorSettings.Writes(rateLimit, compression, replicationFactor, Set.copyOf(acceptedGaps));
        var settings = new MirrorSettings(
                topics(),
                groups(),
                new Selection(List.of(), excludedSettings),
                acls,
                quotas,
                writes,
                MirrorSettings.Tuning.DEFAULT);
        try (var kafka = new KafkaSource(scheduler, sourceOptions());
                var transport = new GrpcTransport(copyOptions())) {
            return command.apply(new Mirror(scheduler, kafka, transport, settings, terminal::line));
        }
    }

    private Map<String, String> sourceOptions() throws IOException {
        Map<String, String> options = new HashMap<>();
        if (sourceConfig != null) {
            try (var in = Files.newBufferedReader(sourceConfig, StandardCharsets.ISO_8859_1)) {
                options.putAll(SecurityRules.load(in, sourceConfig));
            }
        }
        if (source != null) {
            options.put("bootstrap.servers", source);
        } else if (!options.containsKey("bootstrap.servers")) {
            throw new CommandFailure(ExitCode.USAGE, "the source's address is missing", "--source HOST:PORT");
        }
        return options;
    }

    String line(Tally tally) {
        return line(tally, "equal", "different");
    }

    /** Prints the findings, ends with one of the two verdicts, and returns the exit code. */
    final int show(Findings findings, String success, String failure) {
        List<String> lines = new ArrayList<>();
        if (!findings.topics().isEmpty()) {
            Table table = new Table("TOPIC", "PARTITIONS", "ACTION", "LAG", "CLEANUP", "RETENTION");
            for (Findings.TopicResult topic : findings.topics()) {
                String retention = topic.options().get("retention.ms");
                table.row(
                        topic.topic(),
                        topic.partitions(),
                        word(topic.action()),
                        lag(topic.lagOffsets()),
                        topic.options().getOrDefault("cleanup.policy", "-"),
                        retention == null
                                ? "-"
                                : retention.startsWith("-") ? "unlimited" : Units.printMs(Long.parseLong(retention)));
            }
            lines.addAll(table.lines());
        }
        if (!findings.groups().isEmpty()) {
            lines.add("groups with a position: " + String.join(", ", findings.groups()));
        }
        findings.notes().forEach(note -> lines.add("note: " + note));
        findings.problems().forEach(problem -> lines.add("problem: " + problem));
        findings.tallies().forEach(tally -> lines.add(line(tally)));
        lines.add(findings.problems().isEmpty() ? success : failure);
        terminal.result(findings, lines);
        return findings.problems().isEmpty() ? ExitCode.OK : ExitCode.CONFLICT;
    }
}
