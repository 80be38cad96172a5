package dev.balsa.chaos.command;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.check.CheckResult;
import dev.balsa.chaos.check.HistoryChecker;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.lab.LabCapability;
import dev.balsa.chaos.lab.LabSettings;
import dev.balsa.chaos.nemesis.Nemesis;
import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanFormatException;
import dev.balsa.chaos.plan.PlanGenerator;
import dev.balsa.chaos.plan.PlanMinimizer;
import dev.balsa.chaos.plan.PlanOptions;
import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.plan.PlanValidator;
import dev.balsa.chaos.plan.StorePlan;
import dev.balsa.chaos.run.AnomalyMonitor;
import dev.balsa.chaos.run.ChaosRun;
import dev.balsa.chaos.run.LabRounds;
import dev.balsa.chaos.run.PlanShrinker;
import dev.balsa.chaos.run.RunOptions;
import dev.balsa.chaos.run.Scenario;
import dev.balsa.chaos.run.Soak;
import dev.balsa.chaos.run.SoakResult;
import dev.balsa.chaos.workload.LoadKind;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Units;
import dev.balsa.cli.local.Directories;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "run",
        mixinStandardHelpOptions = true,
        description = {
            "Starts a temporary cluster, injects faults under load, and checks the history.",
            "The scenarios kills and operator run on plain processes and need no privileges.",
            "Network, disk, clock and resource faults need Linux and root: each broker gets a network namespace and a volume, which are removed at the end."
        },
        footer = {
            "",
            "Examples:",
            "  balsa chaos run kills --seconds 60",
            "  balsa chaos run everything --seed 29            # the same faults at the same times",
            "  balsa chaos run everything --load idle          # 200 partitions, most of them quiescent",
            "  balsa chaos run soak --duration 2h --brokers 5  # every fault, in rounds on one cluster",
            "  balsa chaos run --plan chaos-29/plan.txt        # the faults of a file, perhaps with some of them deleted"
        })
final class RunCommand implements Callable<Integer> {
    private static final int PARTITIONS = 6;

    private static final long QUIET_MS = 5_000;
    /** Plans up to this duration use broker settings tuned for short runs. */
    private static final long SHORT_MS = 60_000;
    /** Operations required per second of the plan for the run to be conclusive. */
    private static final long MIN_OPERATIONS_PER_SECOND = 20;

    private static final int MAX_DURATION_SECONDS = 7 * 86_400;
    /** The checkers hold one round in memory. */
    private static final int MAX_ROUND_SECONDS = 600;
    /** Workloads that leave more than topics and groups behind, or need clocks that no earlier round has moved. */
    private static final List<LoadKind> ONE_ROUND_LOADS =
            List.of(LoadKind.TIERING, LoadKind.BACKUPS, LoadKind.QUEUES, LoadKind.MIRROR, LoadKind.COMPACTION);

    @Mixin
    private Terminal terminal = new Terminal();

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "SCENARIO",
            defaultValue = "everything",
            description = "See balsa chaos list (default: ${DEFAULT-VALUE}).")
    private String scenario = "everything";

    @Option(names = "--seed", paramLabel = "S", description = "Seed of the fault plan (default: random).")
    private @Nullable Long seed;

    @Option(
            names = "--seconds",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            defaultValue = "60",
            description =
                    "Duration of the fault phase, 10 to 86400, or with --duration of each round's random faults, 10 to 600 (default: ${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--duration",
            paramLabel = "DURATION",
            converter = Units.WholeSeconds.class,
            description =
                    "Wall-clock time, up to 7d, for which to run and check one round after another on the same cluster. Every kind of fault of the scenario must have an effect.")
    private @Nullable Integer duration;

    @Option(
            names = "--brokers",
            paramLabel = "N",
            defaultValue = "3",
            description = "Number of brokers, 1 to 9 (default: ${DEFAULT-VALUE}).")
    private int brokers;

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "50",
            description = "Sends per second for each of ten producers, 0.5 to 1000 (default: ${DEFAULT-VALUE})."
                    + " Below 20, the other clients slow down too.")
    private BigDecimal rate = BigDecimal.ZERO;

    @Mixin
    private LoadOption load = new LoadOption();

    @Option(names = "--secure", description = "Use TLS, authentication and ACLs, with a temporary CA.")
    private boolean secure;

    @Option(names = "--plan", paramLabel = "FILE", description = "Plan file to run instead of a scenario and seed.")
    private @Nullable Path planFile;

    @Option(
            names = "--output",
            paramLabel = "DIR",
            description = "Directory for the history, plan and report (default: ./chaos-SEED).")
    private @Nullable Path output;

    @Option(
            names = "--network",
            paramLabel = "N",
            defaultValue = "60",
            description =
                    "Number of the cluster's network, 1 to 249; runs at the same time need different ones (default:"
                            + " ${DEFAULT-VALUE}).")
    private int network;

    @Option(
            names = "--tries",
            paramLabel = "N",
            defaultValue = "20",
            description =
                    "Maximum number of smaller plans to try after a violation, 0 to 1000 (default: ${DEFAULT-VALUE}).")
    private int tries;

    @Option(
            names = "--try-minutes",
            paramLabel = "N",
            defaultValue = "30",
            description = "Time limit for starting smaller plans, 1 to 1440 (default: ${DEFAULT-VALUE}).")
    private int tryMinutes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        requireInRange("--seconds", seconds, 10, 86_400);
        requireInRange("--brokers", brokers, 1, 9);
        // With longer pauses between sends, the harness could not tell how soon a partition has recovered.
        if (rate.doubleValue() < 0.5 || rate.doubleValue() > 1_000) {
            throw new CommandFailure(ExitCode.USAGE, "--rate has to be from 0.5 to 1000", "balsa chaos run --help");
        }
        requireInRange("--network", network, 1, 249);
        requireInRange("--tries", tries, 0, 1_000);
        requireInRange("--try-minutes", tryMinutes, 1, 1_440);
        for (LoadKind kind : load.kinds()) {
            if (secure && kind.usesKafkaListener()) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "the workload " + kind.text() + " cannot log in, so it cannot run with --secure",
                        "another --load, or no --secure");
            }
        }
        if (duration != null) {
            return soak(duration);
        }
        Plan plan = plan(load.kinds());
        if (PlanGenerator.kindsOf(plan).contains(FaultKind.STORE_OUTAGE)
                && load.kinds().stream().noneMatch(LoadKind::usesObjectStore)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "the plan has a store-outage, but no workload uses the object store",
                    "a --load with tiering or backups");
        }
        Path directory = prepare(plan.seed(), PlanGenerator.kindsOf(plan));
        Path planCopy = directory.resolve("plan.txt");
        Files.write(planCopy, PlanText.lines(plan));
        Path history = directory.resolve(HistoryReporter.FILE);
        RunOptions options = options(plan, directory.resolve("cluster"), replay(planCopy));
        CheckResult checkResult;
        boolean isInterrupted;
        try (Signals signals = Signals.handle(terminal::line)) {
            new ChaosRun(options, signals.interruption(), line -> terminal.line("seed " + plan.seed() + ": " + line))
                    .run(history);
            checkResult = HistoryReporter.checkAndReport(history, directory, terminal);
            isInterrupted = signals.interruption().isRequested();
        }
        if (checkResult.outcome() != CheckResult.Outcome.PASSED) {
            terminal.line("the brokers' logs: " + options.lab().home().resolve("broker-*/server.log"));
        }
        terminal.line("reproduce: " + options.replay());
        Set<Anomaly> anomalies = HistoryReporter.found(checkResult);
        if (!anomalies.isEmpty() && tries > 0 && !isInterrupted) {
            shrink(plan, anomalies, directory);
        }
        return HistoryReporter.exitCode(checkResult);
    }

    /** Runs rounds on one cluster until the time is over. */
    private int soak(int durationSeconds) throws IOException, InterruptedException {
        requireInRange("--duration", durationSeconds, 1, MAX_DURATION_SECONDS);
        requireInRange("--seconds with --duration", seconds, 10, MAX_ROUND_SECONDS);
        requireInRange("--brokers with --duration", brokers, 3, 9);
        if (planFile != null || !Collections.disjoint(load.kinds(), ONE_ROUND_LOADS)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--duration works neither with --plan nor with the workloads "
                            + ONE_ROUND_LOADS.stream().map(LoadKind::text).collect(Collectors.joining(", ")),
                    "a scenario with other workloads, or only --seconds");
        }
        Scenario chosen = scenario();
        long chosenSeed = seed();
        Set<FaultKind> kinds = chosen.allKinds(Nemesis.kinds());
        Path directory = prepare(chosenSeed, kinds);
        // However long the run is, its faults restart every broker within minutes.
        LabSettings lab = lab(directory.resolve("cluster"), kinds).shortLived().forRun(load.kinds(), chosenSeed);
        SoakReporter reporter = new SoakReporter(directory, chosenSeed, terminal);
        Consumer<String> progress = line -> terminal.line("seed " + chosenSeed + ", " + line);
        SoakResult result;
        try (Signals signals = Signals.handle(terminal::line);
                LabRounds rounds = new LabRounds(
                        lab,
                        directory,
                        (plan, file) -> options(plan, lab, replay(file)),
                        (history, round) -> HistoryReporter.check(history, round, terminal),
                        signals.interruption(),
                        progress)) {
            Soak soak = new Soak(
                    chosen,
                    chosenSeed,
                    planOptions(chosen),
                    durationSeconds * 1_000L,
                    signals.interruption(),
                    () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
            result = soak.run(rounds, reporter);
        }
        reporter.print(result);
        if (result.outcome() == CheckResult.Outcome.PASSED) {
            return ExitCode.OK;
        }
        terminal.line("the brokers' logs: " + lab.home().resolve("broker-*/server.log"));
        if (!result.rounds().isEmpty()) {
            Path last = LabRounds.directory(directory, result.rounds().size());
            terminal.line("the last round's report: " + last.resolve(HistoryReporter.PAGE));
            terminal.line("repeat that round on a new cluster: " + replay(last.resolve("plan.txt")));
        }
        return ExitCode.FAILED;
    }

    /** Returns the output directory, once it is known that this machine can inject the faults. */
    private Path prepare(long planSeed, Set<FaultKind> kinds) throws IOException {
        Path directory = (output != null ? output : Path.of("chaos-" + planSeed)).toAbsolutePath();
        Files.createDirectories(directory);
        List<String> privileged = privilegedFaults(kinds);
        String missing = privileged.isEmpty() ? "" : LabCapability.missing(directory.resolve("probe"));
        if (!missing.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "cannot inject " + String.join(", ", privileged) + " on this machine. Missing: " + missing,
                    "balsa chaos run kills, which needs no privileges, or run as root on Linux");
        }
        // If this run is killed, the verdict of an earlier one must not pass for its own.
        for (String verdict : List.of(HistoryReporter.RESULTS, HistoryReporter.PAGE, SoakReporter.SUMMARY)) {
            Files.deleteIfExists(directory.resolve(verdict));
        }
        for (int round = 1; Files.exists(LabRounds.directory(directory, round)); round++) {
            Directories.delete(LabRounds.directory(directory, round));
        }
        return directory;
    }

    private static List<String> privilegedFaults(Set<FaultKind> kinds) {
        return kinds.stream().filter(Nemesis::needsRoot).map(FaultKind::text).toList();
    }

    private String replay(Path planFile) {
        return "balsa chaos run --plan " + planFile + " --brokers " + brokers + " --rate " + rate + " --load "
                + load.text() + (secure ? " --secure" : "");
    }

    private LabSettings lab(Path home, Set<FaultKind> kinds) {
        LabSettings lab = LabSettings.of(
                home, brokers, privilegedFaults(kinds).isEmpty() ? LabSettings.PLAIN_PROCESSES : network);
        return secure ? lab.secure() : lab;
    }

    private RunOptions options(Plan plan, Path home, String replay) {
        LabSettings lab = lab(home, PlanGenerator.kindsOf(plan));
        return options(plan, plan.durationMs() <= SHORT_MS ? lab.shortLived() : lab, replay);
    }

    private RunOptions options(Plan plan, LabSettings lab, String replay) {
        return new RunOptions(
                scenario,
                lab,
                plan,
                load.kinds(),
                replay,
                load.kinds().equals(Set.of(LoadKind.IDLE)) ? RunOptions.IDLE_PARTITIONS : PARTITIONS,
                rate.doubleValue(),
                QUIET_MS,
                new HistoryHeader.MinimumActivity(
                        plan.durationMs() / 1_000 * MIN_OPERATIONS_PER_SECOND,
                        plan.faults().size()));
    }

    /** Saves the smallest plan that reproduces the anomaly, and the history of its run. */
    private void shrink(Plan plan, Set<Anomaly> anomalies, Path directory) throws IOException, InterruptedException {
        terminal.line("searching for a smaller failing plan, for at most " + tries + " plans and " + tryMinutes
                + " minutes; --tries 0 skips this");
        Path attempt = directory.resolve("try.jsonl");
        Set<Anomaly> wanted = PlanShrinker.anomaliesToReproduce(anomalies);
        Set<Anomaly> anomaliesOfSmallest = EnumSet.copyOf(anomalies);
        PlanShrinker.Trial trial = smaller -> {
            Files.deleteIfExists(attempt);
            AnomalyMonitor watch = new AnomalyMonitor(attempt, wanted);
            RunOptions options = options(smaller, directory.resolve("try"), "");
            new ChaosRun(options, watch, line -> {}).run(attempt);
            Set<Anomaly> found = HistoryReporter.found(HistoryChecker.check(HistoryFile.open(attempt)));
            if (found.stream().anyMatch(wanted::contains)) {
                anomaliesOfSmallest.clear();
                anomaliesOfSmallest.addAll(found);
                Files.move(attempt, directory.resolve("regression.jsonl"), StandardCopyOption.REPLACE_EXISTING);
            }
            return found;
        };
        PlanShrinker.Limit limit = new PlanShrinker.Limit(tries, TimeUnit.MINUTES.toMillis(tryMinutes));
        PlanMinimizer.Minimised result =
                new PlanShrinker(wanted, trial, limit, System::nanoTime, terminal::line).shrink(plan);
        Files.deleteIfExists(attempt);
        Path regression = directory.resolve("regression.txt");
        String origin = "the smallest of " + (result.runs() + 1) + " plans, "
                + (result.isComplete() ? "fully minimised" : "search limit reached") + "; began with "
                + plan.faults().size() + " faults";
        Files.write(regression, PlanShrinker.regression(result.smallest(), anomaliesOfSmallest, origin));
        terminal.line(result.smallest().faults().size() + " of " + plan.faults().size() + " faults are enough: "
                + regression);
        terminal.line("reproduce: " + replay(regression));
    }

    private Plan plan(Set<LoadKind> kinds) throws IOException {
        PlanValidator validator = validator();
        Path file = planFile;
        if (file != null) {
            return read(file, validator);
        }
        Scenario chosen = scenario();
        Plan plan = validator.retainValid(chosen.plan(seed(), planOptions(chosen)));
        return kinds.stream().anyMatch(LoadKind::usesObjectStore) ? StorePlan.addOutages(plan) : plan;
    }

    private PlanValidator validator() {
        return new PlanValidator(
                brokers,
                IntStream.range(0, PARTITIONS)
                        .mapToObj(number -> RunOptions.TOPIC + "-" + number)
                        .toList(),
                LoadKind.groups(load.kinds(), RunOptions.GROUP),
                LoadKind.transactionalIds(load.kinds(), RunOptions.GROUP));
    }

    private PlanOptions planOptions(Scenario chosen) {
        PlanValidator targets = validator();
        return PlanOptions.of(seconds * 1_000L, chosen.kinds(Nemesis.kinds()), targets.partitions(), targets.groups())
                .withTransactionalIds(targets.transactionalIds());
    }

    private Scenario scenario() {
        Scenario chosen = Scenario.ofText(scenario)
                .orElseThrow(() ->
                        new CommandFailure(ExitCode.USAGE, "there is no scenario " + scenario, "balsa chaos list"));
        if (chosen == Scenario.OPERATOR || chosen == Scenario.SOAK) {
            requireInRange("--brokers of the scenario " + chosen.text(), brokers, 3, 9);
        }
        return chosen;
    }

    private long seed() {
        return seed != null ? seed : ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
    }

    private static Plan read(Path file, PlanValidator validator) throws IOException {
        try {
            Plan plan = PlanText.parse(Files.readAllLines(file));
            List<String> errors = validator.errors(plan);
            if (!errors.isEmpty()) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        file + ": " + String.join("\n", errors),
                        "correct the plan, or pass the --brokers and --load that it was written for");
            }
            return plan;
        } catch (NoSuchFileException e) {
            throw new CommandFailure(
                    ExitCode.NOT_FOUND, "plan file " + file + " does not exist", "a plan.txt of an earlier run");
        } catch (PlanFormatException e) {
            throw new CommandFailure(ExitCode.USAGE, file + ": " + e.getMessage(), "a plan.txt of an earlier run");
        }
    }

    private static void requireInRange(String option, int value, int min, int max) {
        if (value < min || value > max) {
            throw new CommandFailure(
                    ExitCode.USAGE, option + " has to be from " + min + " to " + max, "balsa chaos run --help");
        }
    }
}
