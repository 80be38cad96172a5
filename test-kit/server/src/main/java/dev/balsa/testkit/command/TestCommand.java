package dev.balsa.testkit.command;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Units;
import dev.balsa.testkit.cluster.ClusterOptions;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.run.Campaign;
import dev.balsa.testkit.run.Scenario;
import dev.balsa.testkit.run.Trial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs a program once per fault. */
@Command(
        name = "test",
        description = {
            "Runs a program or test suite once per fault on a disposable cluster, and shows what it survived.",
            "The addresses are in KAFKA_BOOTSTRAP_SERVERS and BALSA_BOOTSTRAP, and replace {kafka} and {grpc} in the arguments."
        },
        footer = {"", "Example: balsa test --topic orders=3 -- python3 shop.py"})
public final class TestCommand implements Callable<Integer> {
    private record Report(long seed, boolean passed, List<Trial> runs) {}

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private TestClusterOptions cluster = new TestClusterOptions();

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "Chooses the request at which each fault strikes (default: random).")
    private long seed = ThreadLocalRandom.current().nextInt(1_000_000);

    @Option(names = "--faults", split = ",", paramLabel = "NAME", description = "Only these faults (default: all).")
    private List<String> faults = new ArrayList<>();

    @Option(names = "--list", description = "Lists the faults and exits.")
    private boolean lists;

    @Option(
            names = "--crash",
            description =
                    "Also kills the program at an offset commit or acknowledgement and runs it again, which it must be able to bear.")
    private boolean mayCrash;

    @Option(
            names = "--topic",
            paramLabel = "NAME=PARTITIONS",
            description = "Creates this topic before each run. Producers also create topics, with one partition.")
    private Map<String, Integer> topics = new LinkedHashMap<>();

    @Option(
            names = "--group",
            paramLabel = "NAME",
            description =
                    "The group that has processed the records listed in the file BALSA_PROCESSED, if there are several.")
    private String group = "";

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            description = "Time limit of one run (default: 90 s plus five times the run without faults).")
    private @Nullable Integer timeoutSeconds;

    @Option(
            names = "--report",
            paramLabel = "DIR",
            description = "Directory for the output and the timeline of each run (default: ${DEFAULT-VALUE}).")
    private Path report = Path.of("balsa-reports");

    @Parameters(paramLabel = "COMMAND", description = "The program and its arguments, after --.")
    private List<String> command = new ArrayList<>();

    @Override
    public Integer call() throws IOException {
        if (lists) {
            Table table = new Table("FAULT", "WHAT HAPPENS");
            Stream.of(Scenario.values()).forEach(scenario -> table.row(scenario.label(), scenario.description()));
            terminal.result(
                    Stream.of(Scenario.values())
                            .map(scenario -> Json.of("name", scenario.label(), "description", scenario.description()))
                            .toList(),
                    table.lines());
            return ExitCode.OK;
        }
        if (command.isEmpty()) {
            throw new CommandFailure(ExitCode.USAGE, "no command is given", "balsa test -- COMMAND");
        }
        if (cluster.brokers() < 3) {
            throw new CommandFailure(
                    ExitCode.USAGE, "fewer than three brokers cannot survive the loss of one", "--brokers 3");
        }
        if (timeoutSeconds != null && timeoutSeconds < 1) {
            throw new CommandFailure(ExitCode.USAGE, "--timeout is " + timeoutSeconds, "a positive number of seconds");
        }
        List<Scenario> scenarios = faults.isEmpty()
                ? List.of(Scenario.values())
                : faults.stream().map(TestCommand::scenario).toList();
        Files.createDirectories(report);
        var settings = new Campaign.Settings(
                command,
                topics,
                group,
                seed,
                mayCrash,
                timeoutSeconds == null ? null : Duration.ofSeconds(timeoutSeconds),
                report);
        return cluster.run(ClusterOptions.LOOPBACK, ClusterOptions.LOOPBACK, 0, kit -> {
            kit.start();
            return print(run(new Campaign(kit, settings), scenarios));
        });
    }

    private static Scenario scenario(String label) {
        return Stream.of(Scenario.values())
                .filter(scenario -> scenario.label().equals(label))
                .findFirst()
                .orElseThrow(() -> new CommandFailure(
                        ExitCode.USAGE, "there is no fault " + Arguments.quoted(label), "balsa test --list"));
    }

    private List<Trial> run(Campaign campaign, List<Scenario> scenarios) throws IOException {
        terminal.progress("running without faults, with seed " + seed);
        List<Trial> trials = new ArrayList<>(List.of(campaign.baseline()));
        for (int i = 0; i < scenarios.size() && trials.getFirst().result() == Trial.Result.SURVIVED; i++) {
            trials.add(campaign.run(scenarios.get(i)));
            if (trials.getLast().result() != Trial.Result.SKIPPED) {
                terminal.progress("[" + (i + 1) + "/" + scenarios.size() + "] "
                        + scenarios.get(i).label() + ": "
                        + Arguments.nameOf(trials.getLast().result()));
            }
        }
        return trials;
    }

    private int print(List<Trial> trials) {
        List<Trial> failed = trials.stream()
                .filter(trial -> trial.result() == Trial.Result.FAILED)
                .toList();
        long survived = trials.stream()
                .skip(1)
                .filter(trial -> trial.result() == Trial.Result.SURVIVED)
                .count();
        // Without a single fault, the run has shown nothing.
        boolean isPassed = failed.isEmpty() && survived > 0;
        if (terminal.isJson()) {
            terminal.json(new Report(seed, isPassed, trials));
            return isPassed ? ExitCode.OK : ExitCode.FAILED;
        }
        Table table = new Table("FAULT", "AT", "RESULT", "TIME", "DETAIL");
        for (Trial trial : trials) {
            String time =
                    trial.durationMs() == 0 ? "" : String.format(Locale.ROOT, "%.1f s", trial.durationMs() / 1000.0);
            String result = trial.result() == Trial.Result.FAILED ? "FAILED" : Arguments.nameOf(trial.result());
            table.row(trial.fault(), trial.at(), result, time, trial.detail());
        }
        table.lines().forEach(line -> terminal.line(line.stripTrailing()));
        for (Trial trial : failed) {
            terminal.line("");
            terminal.line(trial.fault() + ": see " + report.resolve(trial.fault() + ".log") + " and .html");
            trial.findings().forEach(finding -> terminal.line(finding.report()));
        }
        terminal.line("");
        terminal.line(
                trials.getFirst().result() == Trial.Result.FAILED
                        ? "The program must pass without faults first."
                        : "Survived " + survived + " of " + (survived + failed.size())
                                + " faults. To repeat this plan: --seed " + seed);
        return isPassed ? ExitCode.OK : ExitCode.FAILED;
    }
}
