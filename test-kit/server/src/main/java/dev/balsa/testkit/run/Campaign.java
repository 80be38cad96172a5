package dev.balsa.testkit.run;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.testkit.cluster.BrokerRpc;
import dev.balsa.testkit.cluster.Groups;
import dev.balsa.testkit.cluster.Polling;
import dev.balsa.testkit.control.TestKit;
import dev.balsa.testkit.fault.ActiveRule;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import dev.balsa.testkit.verdict.Checkers;
import dev.balsa.testkit.verdict.Expectations;
import dev.balsa.testkit.verdict.Finding;
import dev.balsa.testkit.verdict.TimelinePage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs a program without faults, and then once per scenario, on a cluster that is reset for each run. */
public final class Campaign {
    private static final Duration PAUSE = Duration.ofSeconds(4);
    private static final int UNAVAILABLE_MS = 5_000;
    private static final int TARGET_TIMEOUT_MS = 2_000;
    private static final Duration BASELINE_TIMEOUT = Duration.ofMinutes(30);
    /** Longer than the 45 s for which a group waits for a member that has gone. */
    private static final Duration FAULT_ALLOWANCE = Duration.ofSeconds(90);

    /**
     * @param topics the partition counts of the topics to create before each run
     * @param group the group that {@code BALSA_PROCESSED} refers to, or empty for the only one
     * @param timeout of one run; null to derive it from the run without faults
     * @param report the directory for the output and the timeline of each run
     */
    public record Settings(
            List<String> command,
            Map<String, Integer> topics,
            String group,
            long seed,
            boolean mayCrash,
            @Nullable Duration timeout,
            Path report) {}

    private final TestKit kit;
    private final Settings settings;
    private final Map<Operation, Integer> counts = new EnumMap<>(Operation.class);
    /** The optional files that the run without faults has written. If another run writes none, they count as empty. */
    private final Set<String> reportedFields = new HashSet<>();

    private Duration timeout;
    /** A topic of the run without faults that cannot bear the loss of a broker, or empty. */
    private String unreplicatedTopic = "";

    public Campaign(TestKit kit, Settings settings) {
        this.kit = kit;
        this.settings = settings;
        timeout = Objects.requireNonNullElse(settings.timeout(), BASELINE_TIMEOUT);
    }

    /** Runs the program without faults, which shows the scenarios that concern it. Call this first. */
    public Trial baseline() throws IOException {
        Trial trial = attempt(null, 0, "").orElseThrow();
        Stream.of(Operation.values())
                .forEach(operation -> counts.put(operation, kit.rules().successes(operation)));
        unreplicatedTopic = kit.topics().names().stream()
                .flatMap(name -> kit.topics().describe(name).stream())
                .filter(found -> found.getTopic().getPartitions(0).getReplicasCount() < 3)
                .map(found -> found.getTopic().getName())
                .findFirst()
                .orElse("");
        if (settings.timeout() == null) {
            timeout = FAULT_ALLOWANCE.plusMillis(5 * trial.durationMs());
        }
        if (trial.result() == Trial.Result.SURVIVED
                && Stream.of(Scenario.values()).noneMatch(each -> each.appliesTo(counts))) {
            String detail = "the program neither wrote nor read records; make it use $KAFKA_BOOTSTRAP_SERVERS or"
                    + " $BALSA_BOOTSTRAP, or put {kafka} or {grpc} into its arguments";
            return new Trial(trial.fault(), "", Trial.Result.FAILED, trial.durationMs(), detail, List.of());
        }
        return trial;
    }

    public Trial run(Scenario scenario) throws IOException {
        Operation operation = scenario.operation(counts);
        String name = Arguments.nameOf(operation);
        if (!scenario.appliesTo(counts) || (scenario.crashesProgram() && !settings.mayCrash())) {
            String reason = scenario.appliesTo(counts)
                    ? "needs --crash"
                    : "the program sends no " + (counts.getOrDefault(operation, 0) > 0 ? "join" : name) + " request";
            return new Trial(scenario.label(), "", Trial.Result.SKIPPED, 0, reason, List.of());
        }
        if (scenario.needsReplicas() && !unreplicatedTopic.isEmpty()) {
            String reason = "topic " + Arguments.quoted(unreplicatedTopic) + " has fewer than three replicas";
            return new Trial(scenario.label(), "", Trial.Result.SKIPPED, 0, reason, List.of());
        }
        int skip = scenario.skip(settings.seed());
        String planned = name + " " + (skip + 1);
        Optional<Trial> trial;
        try {
            trial = skip < counts.getOrDefault(operation, 0) ? attempt(scenario, skip, planned) : Optional.empty();
            if (trial.isEmpty() && skip > 0) {
                trial = attempt(scenario, 0, planned + ", else 1");
            }
        } catch (ControlException | BrokerRpc.RpcException e) {
            // The results of the other runs are still worth having.
            String detail = "the run could not be completed: " + e.getMessage();
            return new Trial(scenario.label(), planned, Trial.Result.FAILED, 0, detail, List.of());
        }
        return trial.orElseGet(() -> new Trial(
                scenario.label(),
                planned,
                Trial.Result.FAILED,
                0,
                "the fault never struck, since this run had no such request",
                List.of()));
    }

    /** Returns nothing if the program ended well before the fault could strike. */
    private Optional<Trial> attempt(@Nullable Scenario scenario, int skip, String at) throws IOException {
        String label = scenario == null ? "none" : scenario.label();
        kit.reset();
        settings.topics().forEach((topic, partitions) -> kit.topics().create(topic, partitions, 0, Map.of()));
        ActiveRule rule = scenario == null ? null : kit.rules().add(scenario.rule(scenario.operation(counts), skip));
        long startNanos = System.nanoTime();
        try (Program program =
                new Program(settings.command(), kit, settings.report().resolve(label + ".log"))) {
            program.start();
            boolean hasMissed = false;
            if (scenario != null && rule != null && scenario.holds()) {
                Polling.holdsWithin(timeout, () -> kit.rules().hits(rule) > 0 || !program.isRunning());
                hasMissed = rule.lastHit()
                        .filter(request -> !strike(scenario, rule, request, program))
                        .isPresent();
            }
            boolean hasEnded =
                    Polling.holdsWithin(timeout.minusNanos(System.nanoTime() - startNanos), () -> !program.isRunning());
            long durationMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
            program.kill();
            int exitCode = program.exitCode();
            if (rule != null && kit.rules().hits(rule) == 0 && hasEnded && exitCode == 0) {
                return Optional.empty();
            }
            kit.heal();
            List<Finding> findings = check(program, exitCode, label, scenario == null);
            // Failing is the right response to a write that can never succeed.
            boolean mayFail = scenario == Scenario.PRODUCE_REJECTED
                    && rule != null
                    && kit.rules().hits(rule) > 0;
            List<String> problems = new ArrayList<>(
                    findings.stream().map(Finding::kind).distinct().toList());
            if (!hasEnded) {
                problems.add("still running after " + timeout.toSeconds() + " s");
            } else if (exitCode != 0 && !mayFail) {
                problems.add("exit code " + exitCode);
            }
            if (hasMissed && problems.isEmpty()) {
                String reason = "its target had gone before the fault could strike";
                return Optional.of(new Trial(label, at, Trial.Result.SKIPPED, durationMs, reason, findings));
            }
            return Optional.of(
                    problems.isEmpty()
                            ? new Trial(
                                    label,
                                    at,
                                    Trial.Result.SURVIVED,
                                    durationMs,
                                    exitCode == 0 ? "" : "reported the error with exit code " + exitCode,
                                    findings)
                            : new Trial(
                                    label, at, Trial.Result.FAILED, durationMs, String.join(", ", problems), findings));
        }
    }

    private List<Finding> check(Program program, int exitCode, String label, boolean isBaseline) throws IOException {
        JsonObject expectations = program.expectations();
        if (isBaseline) {
            reportedFields.addAll(expectations.keySet());
        }
        reportedFields.stream()
                .filter(field -> !expectations.has(field))
                .forEach(field -> expectations.add(field, new JsonArray()));
        if (exitCode != 0 && !expectations.has("sent")) {
            // A program that fails has not reported any write as sent.
            expectations.add("sent", new JsonArray());
        }
        if (expectations.has("processed") && kit.groups().allNames().isEmpty()) {
            // Without a group, nothing is committed or finished.
            expectations.remove("processed");
        } else if (expectations.has("processed") && !settings.group().isEmpty()) {
            expectations.addProperty("group", settings.group());
        }
        Checkers.Result result = kit.checkWithoutRules(Expectations.of(new Arguments(expectations)));
        Files.writeString(settings.report().resolve(label + ".html"), TimelinePage.render(result));
        return result.verdict().findings();
    }

    /** Injects a fault while the rule holds a request. Returns false if its target has gone. */
    private boolean strike(Scenario scenario, ActiveRule rule, InterceptedRequest request, Program program) {
        String topic = request.topics().isEmpty() ? "" : request.topics().getFirst();
        try {
            switch (scenario) {
                case PAUSE_LEADER -> {
                    int broker = rule.lastBroker();
                    inject("do", "pause", "broker", broker);
                    rule.release(false);
                    Polling.holdsWithin(PAUSE, () -> !program.isRunning());
                    inject("do", "resume", "broker", broker);
                }
                case MOVE_LEADER, MOVE_QUEUE_LEADER ->
                    inject("do", "move_leader", "topic", topic, "partition", partitionLedBy(rule.lastBroker(), topic));
                case UNAVAILABLE -> {
                    inject("do", "unavailable", "topic", topic, "ms", UNAVAILABLE_MS);
                    // The held request is past the new rule, so the client has to send it again.
                    rule.release(true);
                }
                case ROLLING_RESTART -> inject("do", "rolling_restart");
                case MOVE_COORDINATOR -> inject("do", "move_coordinator", "group", request.group());
                case REBALANCE -> {
                    rule.release(false);
                    return rebalance(program);
                }
                case EXPIRE_SESSION -> {
                    List<String> groups = groupsWithMembers();
                    groups.forEach(
                            group -> inject("do", "expire_session", "group", group, "timeout_ms", TARGET_TIMEOUT_MS));
                    return !groups.isEmpty();
                }
                case ABORT_TRANSACTION ->
                    inject("do", "abort_transaction", "transactional_id", request.transactionalId(), "timeout_ms", 0);
                case CRASH_BEFORE_COMMIT, CRASH_AFTER_COMMIT, CRASH_BEFORE_ACKNOWLEDGE, CRASH_AFTER_ACKNOWLEDGE -> {
                    program.kill();
                    rule.release(true);
                    groupsWithMembers()
                            .forEach(group -> inject("do", "expire_session", "group", group, "timeout_ms", 0));
                    program.start();
                }
                default -> throw new IllegalArgumentException(scenario + " holds no request");
            }
            return true;
        } catch (ControlException e) {
            // The target may have gone: the program has finished, or its transaction had no records.
            if (e.code() != ControlException.Code.NOT_FOUND && program.isRunning()) {
                throw e;
            }
            return false;
        } finally {
            rule.release(false);
        }
    }

    /** Waits for a stable group, since further members may still be joining. Returns false if there is none. */
    private boolean rebalance(Program program) {
        List<String> stable = new ArrayList<>();
        Polling.holdsWithin(timeout, () -> {
            kit.groups().names().stream()
                    .filter(group ->
                            kit.groups().find(group).filter(Groups::isStable).isPresent())
                    .forEach(stable::add);
            return !stable.isEmpty() || !program.isRunning();
        });
        boolean hasStruck = false;
        for (String group : stable) {
            try {
                inject("do", "rebalance", "group", group, "wait", false, "timeout_ms", TARGET_TIMEOUT_MS);
                hasStruck = true;
            } catch (ControlException e) {
                // A member has joined or left meanwhile.
                if (e.code() != ControlException.Code.TIMEOUT) {
                    throw e;
                }
            }
        }
        return hasStruck;
    }

    private int partitionLedBy(int broker, String topic) {
        return kit.topics().describe(topic).stream()
                .flatMap(found -> found.getTopic().getPartitionsList().stream())
                .filter(partition -> partition.getLeader().getLeaderId() == broker)
                .map(PartitionMetadata::getPartition)
                .findFirst()
                .orElse(0);
    }

    private List<String> groupsWithMembers() {
        return kit.groups().names().stream()
                .filter(group -> kit.groups()
                        .find(group)
                        .filter(found -> found.getMembersCount() > 0)
                        .isPresent())
                .toList();
    }

    private void inject(Object... fields) {
        var _ = kit.intents().inject(Arguments.of(fields));
    }
}
