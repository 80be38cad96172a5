package dev.balsa.chaos.command;

import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.Verdict;
import dev.balsa.chaos.remote.VerifyOptions;
import dev.balsa.chaos.remote.VerifyRun;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Units;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "verify",
        mixinStandardHelpOptions = true,
        description = {
            "Verifies the guarantees of a running cluster: runs a workload, records every request and"
                    + " response, and checks the history.",
            "Brokers started with fault.injection.enable=true also receive faults, which heal "
                    + "automatically. The run uses its own topics and groups and deletes them at the end.",
            "Exit code 0: all properties held, 1: a property was violated, 2: the run was inconclusive."
        },
        footer = {
            "",
            "Examples:",
            "  balsa verify --seconds 60",
            "  balsa verify --bootstrap 10.0.0.1:9092 --load mixed,register --no-faults"
        })
final class VerifyCommand implements Callable<Integer> {
    private static final int PARTITIONS = 6;
    private static final int VOID = 2;

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Mixin
    private LoadOption load = new LoadOption();

    @Option(
            names = "--seconds",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            defaultValue = "30",
            description = "Duration of the workload, 10 to 86400 (default: ${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "20",
            description = "Sends per second for each producer, 1 to 1000 (default: ${DEFAULT-VALUE})."
                    + " Below 20, the other clients slow down too.")
    private int rate;

    @Option(names = "--seed", paramLabel = "S", description = "Seed of the fault plan (default: random).")
    private @Nullable Long seed;

    @Option(names = "--no-faults", description = "Inject no faults, even if the brokers allow it.")
    private boolean noFaults;

    @Option(
            names = "--output",
            paramLabel = "DIR",
            description = "Directory for the history and report (default: ./verify-SEED).")
    private @Nullable Path output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        requireInRange("--seconds", seconds, 10, 86_400);
        requireInRange("--rate", rate, 1, 1_000);
        Set<LoadKind> kinds = load.kinds();
        for (LoadKind kind : kinds) {
            if (kind.usesKafkaListener()
                    || kind.usesObjectStore()
                    || kind == LoadKind.BULK
                    || kind == LoadKind.MIRROR) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "the " + kind.text() + " workload needs a temporary cluster",
                        "balsa chaos run --load " + kind.text());
            }
        }
        long chosenSeed = seed != null ? seed : ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
        Map<String, String> client = connection.connect(terminal);
        Path directory = (output != null ? output : Path.of("verify-" + chosenSeed)).toAbsolutePath();
        Files.createDirectories(directory);
        // A unique name isolates this run from leftovers of earlier runs, even with the same seed.
        String name = "balsa-verify-" + Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);
        Path history = directory.resolve(HistoryReporter.FILE);
        VerifyRun run = new VerifyRun(
                new VerifyOptions(
                        client,
                        name,
                        chosenSeed,
                        seconds,
                        PARTITIONS,
                        rate,
                        kinds,
                        !noFaults,
                        replay(client, chosenSeed)),
                terminal::progress);
        run.run(history);
        CheckResult checkResult = HistoryReporter.checkAndReport(history, directory, terminal);
        checkResult.verdicts().forEach(verdict -> terminal.line(line(verdict)));
        return switch (checkResult.outcome()) {
            case PASSED -> ExitCode.OK;
            case FAILED -> ExitCode.FAILED;
            case VOID -> VOID;
        };
    }

    private String replay(Map<String, String> client, long chosenSeed) {
        return "balsa verify --bootstrap " + client.get("bootstrap.servers") + " --seconds " + seconds + " --rate "
                + rate + " --seed " + chosenSeed + " --load " + load.text() + (noFaults ? " --no-faults" : "");
    }

    private static String line(Verdict verdict) {
        return switch (verdict) {
            case Verdict.Absent(var anomaly, long checked) ->
                "passed      " + anomaly.text() + ": " + anomaly.property() + " (" + checked + " checked)";
            case Verdict.Found found ->
                "VIOLATED    " + found.anomaly().text() + ": " + found.anomaly().property() + " (" + found.count()
                        + " of " + found.checked() + ")";
            case Verdict.NotChecked(var anomaly, String reason) -> "not checked " + anomaly.text() + ": " + reason;
        };
    }

    private static void requireInRange(String option, int value, int min, int max) {
        if (value < min || value > max) {
            throw new CommandFailure(
                    ExitCode.USAGE, option + " has to be from " + min + " to " + max, "balsa verify --help");
        }
    }
}
