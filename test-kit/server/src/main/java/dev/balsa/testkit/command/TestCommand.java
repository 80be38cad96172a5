package dev.balsa.testkit.command;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Units;
import dev.balsa.testkit.cluster.ClusterOptions;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import dev.balsa.testkit.report.ReportFiles;
import dev.balsa.testkit.report.Summary;
import dev.balsa.testkit.run.Campaign;
import dev.balsa.testkit.run.Input;
import dev.balsa.testkit.run.Scenario;
import dev.balsa.testkit.run.Settings;
import dev.balsa.testkit.run.Trial;
import dev.balsa.testkit.verdict.Finding;
import dev.balsa.testkit.verdict.RecordId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Runs a program once per fault. */
@Command(
        name = "test",
        description = {
            "Runs a service, a program or a test suite once per fault on a disposable cluster, and shows what it survived.",
            "The addresses are in KAFKA_BOOTSTRAP_SERVERS and BALSA_BOOTSTRAP, and replace {kafka} and {grpc} in the arguments."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  balsa test --service --input orders=40 -- node billing.js",
            "  balsa test --service --input orders=orders.jsonl --id /order/id \\",
            "    --processed 'psql -Atc \"select id from invoices\"' -- java -jar billing.jar",
            "  balsa test --topic orders=3 -- python3 shop.py"
        })
public final class TestCommand implements Callable<Integer> {
    private static final int MAX_SECONDS = 3_600;

    private record Report(long seed, boolean passed, List<Trial> runs) {}

    @Spec
    private @Nullable CommandSpec spec;

    @Option(
            names = "--service",
            description =
                    "The program never exits by itself. It is restarted after an exit, and stopped with SIGTERM once it has caught up.")
    private boolean isService;

    @Option(
            names = "--input",
            paramLabel = "TOPIC=FILE|N",
            description =
                    "Feeds the topic with the JSON lines of a file, as for balsa produce --format json, or with N generated records.")
    private Map<String, String> inputs = new LinkedHashMap<>();

    @Option(
            names = "--id",
            paramLabel = "POINTER",
            description =
                    "Identifies a record by a field of its JSON value, such as /order/id, or by header:NAME (default: by its key or value).")
    private String id = "";

    @Option(
            names = "--processed",
            paramLabel = "COMMAND",
            description =
                    "A shell command that prints a line with the id of each processed record (default: the lines of the file BALSA_PROCESSED).")
    private String processed = "";

    @Option(
            names = "--before",
            paramLabel = "COMMAND",
            description = "A shell command that runs before each run, for example to empty a database.")
    private String before = "";

    @Option(
            names = "--check",
            paramLabel = "COMMAND",
            description = "A shell command that runs after each run, and fails it unless it exits with 0.")
    private String check = "";

    @Option(names = "--exactly-once", description = "Fails a run in which a record was processed twice.")
    private boolean isExactlyOnce;

    @Option(
            names = "--allow",
            split = ",",
            paramLabel = "KIND",
            description = "A kind of finding that the design tolerates, such as duplicated.")
    private List<String> allowed = new ArrayList<>();

    @Option(
            names = "--client",
            paramLabel = "ID",
            description = "Faults strike only at the requests of this client id.")
    private String client = "";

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
                    "Also kills the program at an offset commit or acknowledgement and runs it again, which it must be able to bear (default with --service).")
    private boolean mayCrash;

    @Option(
            names = "--topic",
            paramLabel = "NAME=PARTITIONS",
            description =
                    "Creates this topic before each run. An input otherwise has three partitions, and a topic that a client creates has one.")
    private Map<String, Integer> topics = new LinkedHashMap<>();

    @Option(
            names = "--group",
            paramLabel = "NAME",
            description = "The group that has processed the records, if there are several.")
    private String group = "";

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            description = "Time limit of one run (default: derived from the run without faults).")
    private @Nullable Integer timeoutSeconds;

    @Option(
            names = "--stall-timeout",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            description =
                    "How long a service may make no progress while records wait (default: 30 s, or more if it pauses without faults).")
    private @Nullable Integer stallSeconds;

    @Option(
            names = "--outage",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            description = "The length of the fault unavailable (default: 5 s).")
    private int outageSeconds = 5;

    @Option(
            names = "--report",
            paramLabel = "DIR",
            description =
                    "Directory for index.html, junit.xml, and the output and timeline of each run (default: ${DEFAULT-VALUE}).")
    private Path report = Path.of("balsa-reports");

    @Mixin
    private TestClusterOptions cluster = new TestClusterOptions();

    @Mixin
    private Terminal terminal = new Terminal();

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
        List<Scenario> scenarios = faults.isEmpty()
                ? List.of(Scenario.values())
                : faults.stream().distinct().map(TestCommand::scenario).toList();
        Settings settings = settings();
        ReportFiles files = new ReportFiles(report);
        return cluster.run(ClusterOptions.LOOPBACK, ClusterOptions.LOOPBACK, 0, kit -> {
            kit.start();
            var summary = new Summary(seed, new Campaign(kit, settings, terminal::progress).run(scenarios));
            files.write(summary);
            terminal.result(new Report(seed, summary.passed(), summary.trials()), summary.lines(report));
            return summary.passed() ? ExitCode.OK : ExitCode.FAILED;
        });
    }

    private Settings settings() {
        RecordId recordId;
        Set<Finding.Kind> kinds;
        try {
            recordId = id.isEmpty() ? RecordId.NONE : RecordId.parse(id);
            kinds = allowed.stream().map(Finding.Kind::allowed).collect(Collectors.toSet());
        } catch (ControlException e) {
            throw new CommandFailure(ExitCode.USAGE, String.valueOf(e.getMessage()), "balsa test --help");
        }
        if (isExactlyOnce && kinds.contains(Finding.Kind.PROCESSED_TWICE)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--exactly-once contradicts --allow processed_twice", "remove one of them");
        }
        Map<String, Integer> partitions = new LinkedHashMap<>(topics);
        inputs.keySet().forEach(topic -> partitions.putIfAbsent(topic, Input.PARTITIONS));
        partitions.forEach((topic, count) -> {
            if (count < 1) {
                throw new CommandFailure(
                        ExitCode.USAGE, "--topic " + topic + " has " + count + " partitions", "at least 1");
            }
        });
        List<Input> feeds = inputs.entrySet().stream()
                .map(input -> Input.of(
                        input.getKey(), input.getValue(), partitions.getOrDefault(input.getKey(), 1), recordId))
                .toList();
        if (isService && !feeds.isEmpty() && feeds.stream().noneMatch(Input::hasAllParts)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "a service needs records before, during and after a fault",
                    "an --input with at least 3 records, or better 40");
        }
        if (!id.isEmpty()
                && !feeds.isEmpty()
                && feeds.stream().flatMap(input -> input.records().stream()).noneMatch(recordId::isIn)) {
            terminal.progress("warning: no record of the input has the --id " + id
                    + ", so their whole keys and values identify them");
        }
        return new Settings(
                command,
                isService,
                partitions,
                feeds,
                new Settings.Faults(
                        seed,
                        mayCrash || isService,
                        client,
                        Objects.requireNonNull(duration("--outage", outageSeconds))),
                new Settings.Checks(group, recordId, processed, check, isExactlyOnce, kinds),
                before,
                duration("--timeout", timeoutSeconds),
                duration("--stall-timeout", stallSeconds),
                report,
                repeatCommand());
    }

    private static @Nullable Duration duration(String option, @Nullable Integer seconds) {
        if (seconds != null && (seconds < 1 || seconds > MAX_SECONDS)) {
            throw new CommandFailure(ExitCode.USAGE, option + " is " + seconds + " s", "a duration from 1s to 1h");
        }
        return seconds == null ? null : Duration.ofSeconds(seconds);
    }

    /** Returns the shell command that runs one fault with this seed and these options. */
    private UnaryOperator<String> repeatCommand() {
        List<String> options = new ArrayList<>();
        for (var option :
                Objects.requireNonNull(spec).commandLine().getParseResult().matchedOptionsSet()) {
            String name = option.longestName();
            if (!Set.of("--seed", "--faults", "--output").contains(name)) {
                option.originalStringValues()
                        .forEach(value -> options.addAll(
                                option.arity().max() == 0 || option.typeInfo().isBoolean()
                                        ? List.of(value.equals("false") ? name + "=false" : name)
                                        : List.of(name, value)));
            }
        }
        String called = System.getProperty("balsa.called", "balsa");
        return fault -> Stream.of(
                        List.of(called, "test", "--seed", Long.toString(seed)),
                        fault.isEmpty() ? List.<String>of() : List.of("--faults", fault),
                        options,
                        List.of("--"),
                        command)
                .flatMap(List::stream)
                .map(word -> word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
    }

    private static Scenario scenario(String label) {
        return Stream.of(Scenario.values())
                .filter(scenario -> scenario.label().equals(label))
                .findFirst()
                .orElseThrow(() -> new CommandFailure(
                        ExitCode.USAGE, "there is no fault " + Arguments.quoted(label), "balsa test --list"));
    }
}
