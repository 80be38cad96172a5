package dev.balsa.testkit.run;

import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.testkit.cluster.BrokerRpc;
import dev.balsa.testkit.control.TestKit;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import dev.balsa.testkit.verdict.Activity;
import dev.balsa.testkit.verdict.Checkers;
import dev.balsa.testkit.verdict.Expectations;
import dev.balsa.testkit.verdict.Expectations.Name;
import dev.balsa.testkit.verdict.Finding;
import dev.balsa.testkit.verdict.Outputs;
import dev.balsa.testkit.verdict.ProgressChecker;
import dev.balsa.testkit.verdict.TimelinePage;
import dev.balsa.testkit.verdict.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One run of the program on a cluster that has been reset: its input, its life cycle, one fault, and the verdict. */
final class Run {
    private static final Duration BASELINE_TIMEOUT = Duration.ofMinutes(30);
    /** Longer than the 45 s for which a group waits for a member that has gone. */
    private static final Duration FAULT_ALLOWANCE = Duration.ofSeconds(90);

    private static final Duration IDLE_HINT = Duration.ofSeconds(10);
    /** Lets a consumer that starts at the end of a topic find that end in all partitions. */
    private static final Duration AFTER_FIRST_FETCH = Duration.ofMillis(500);
    /** How long a service without input runs before, under and after the fault. */
    private static final Duration UNFED_PHASE = Duration.ofSeconds(3);

    /** Longer than the 30 s between the commits of Kafka Streams. */
    private static final Duration SLOW_COMMIT = Duration.ofSeconds(35);
    /** A service that has written nothing for this long, without faults, has written all of its output. */
    private static final Duration OUTPUT_PAUSE = Duration.ofSeconds(3);

    /** Ends the wait for a service that never stops writing. */
    private static final int MAX_OUTPUT_WAITS = 15;

    private static final int MAX_RESTARTS_PER_PHASE = 5;

    private final TestKit kit;
    private final Settings settings;
    private final @Nullable Baseline baseline;
    private final Strike.@Nullable Plan plan;
    private final Consumer<String> progress;
    private final String name;
    private final Workspace workspace;
    private final Duration stallTimeout;
    private final List<String> problems = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    /** The findings about progress, which are made while the program runs. */
    private final List<Finding> stalls = new ArrayList<>();

    private final Map<Operation, Integer> counts = new EnumMap<>(Operation.class);
    private @Nullable Strike strike;
    private Optional<String> whyNotExercised = Optional.empty();
    private boolean hasFailed;
    private boolean leavesBacklog;
    private Duration startup = Duration.ZERO;
    private Duration duration = Duration.ZERO;
    /** The last wait for a service to catch up. */
    private @Nullable ProgressChecker lastWait;

    private Duration longestPause = Duration.ZERO;
    private @Nullable Baseline observed;

    /** The baseline and the plan are null for the run without faults. */
    Run(
            TestKit kit,
            Settings settings,
            @Nullable Baseline baseline,
            Strike.@Nullable Plan plan,
            Consumer<String> progress)
            throws IOException {
        this.kit = kit;
        this.settings = settings;
        this.baseline = baseline;
        this.plan = plan;
        this.progress = progress;
        name = plan == null ? Trial.NONE : plan.name();
        workspace = new Workspace(kit, settings, settings.report().resolve(name + ".log"), progress);
        stallTimeout = Objects.requireNonNullElse(
                settings.stallTimeout(),
                baseline == null
                        ? ProgressChecker.STALL_TIMEOUT.multipliedBy(2)
                        : Collections.max(List.of(
                                ProgressChecker.STALL_TIMEOUT,
                                baseline.longestPause().multipliedBy(3))));
    }

    /** Returns the program's observed behavior. Only for a run without faults that has survived. */
    Baseline baseline() {
        return Objects.requireNonNull(observed);
    }

    /** Whether the program has sent the operation again after the retry of the request that was hit. */
    boolean hadLaterRequests() {
        Strike.Plan struck = Objects.requireNonNull(plan);
        return counts.getOrDefault(struck.operation(), 0) > struck.skip() + 1;
    }

    /** @param at how the table names the request of the fault */
    Trial execute(String at) throws IOException {
        Checkers.Result result;
        List<Name> processed = null;
        try {
            prepare();
            runProgram();
            kit.heal();
            processed = orEmpty(workspace.processed(), baseline != null && baseline.reportsProcessed());
            result = check(processed);
            workspace.run("--check", settings.checks().check()).ifPresent(problems::add);
        } catch (ControlException | BrokerRpc.RpcException e) {
            // The results of the other runs are still worth having.
            problems.add("the run could not be checked: " + e.getMessage());
            result = kit.checkers().timelineOnly();
        }
        return conclude(at, result, processed != null);
    }

    private void prepare() {
        kit.reset();
        settings.topics().forEach((topic, partitions) -> kit.topics().create(topic, partitions, 0, Map.of()));
        Optional<String> failure = workspace.run("--before", settings.before());
        if (failure.isPresent()) {
            throw ControlException.invalid(failure.get());
        }
        requireNoEarlierResults();
    }

    /** The results of an earlier run would hide the records that this one skips. */
    private void requireNoEarlierResults() {
        Set<Name> listed = Set.copyOf(Objects.requireNonNullElse(workspace.processedSoFar(), List.of()));
        if (!listed.isEmpty()
                && settings.inputs().stream()
                        .flatMap(input -> input.records().stream())
                        .flatMap(record -> settings.checks().id().names(record).stream())
                        .anyMatch(listed::contains)) {
            throw ControlException.invalid("--processed lists records of the input before the program has got them;"
                    + " delete the results of earlier runs with --before COMMAND");
        }
    }

    private Duration timeout() {
        if (settings.timeout() != null) {
            return settings.timeout();
        }
        return baseline == null
                ? BASELINE_TIMEOUT
                : FAULT_ALLOWANCE
                        .plus(baseline.duration().multipliedBy(5))
                        .plus(settings.faults().outage())
                        .plus(settings.isService() ? stallTimeout.multipliedBy(2) : Duration.ZERO);
    }

    private void runProgram() {
        if (!settings.isService()) {
            settings.inputs().forEach(input -> kit.topics().write(input.topic(), input.records()));
            arm();
        }
        long startNanos = System.nanoTime();
        try (Supervisor supervisor = new Supervisor(kit, settings, workspace, timeout())) {
            if (settings.isService()) {
                runService(supervisor);
            } else {
                runJob(supervisor);
            }
            if (strike != null) {
                whyNotExercised = strike.whyNotExercised(supervisor);
            }
        } finally {
            duration = Duration.ofNanos(System.nanoTime() - startNanos);
        }
    }

    private void arm() {
        strike = plan == null ? null : new Strike(kit, settings.faults(), plan);
    }

    private void runJob(Supervisor supervisor) {
        Strike fault = strike;
        if (fault != null && supervisor.await(fault::hasHit)) {
            fault.carryOut(supervisor);
        }
        if (fault == null) {
            hintIfIdle(supervisor);
        }
        var _ = supervisor.await(() -> false);
        counts.putAll(successes());
        if (supervisor.isRunning()) {
            hasFailed = true;
            problems.add("still running after " + timeout().toSeconds() + " s");
            return;
        }
        int exitCode = supervisor.exitCode();
        kit.evidence().onProcess("exits with code " + exitCode);
        hasFailed = exitCode != 0;
        // Failing is the right response to a write that can never succeed.
        if (hasFailed
                && plan != null
                && plan.scenario() == Scenario.PRODUCE_REJECTED
                && fault != null
                && fault.hasHit()) {
            notes.add("reported the error with exit code " + exitCode);
        } else if (hasFailed) {
            problems.add("exit code " + exitCode);
        }
    }

    /** Gives a hint once the program has been a member of a group without work for a while, or returns when it ends. */
    private void hintIfIdle(Supervisor supervisor) {
        boolean isIdle = false;
        while (!isIdle && supervisor.isRunning() && !supervisor.isLate()) {
            int before = kit.evidence().mark();
            isIdle =
                    !supervisor.await(IDLE_HINT, () -> kit.evidence().activity().hasWorkAfter(before))
                            && supervisor.isRunning()
                            && !kit.groups().withMembers().isEmpty();
        }
        if (isIdle) {
            progress.accept("the program is a member of a group, but has had no work for " + IDLE_HINT.toSeconds()
                    + " s. If it never exits by itself, run it with: --service --input TOPIC=40");
        }
    }

    private void runService(Supervisor supervisor) {
        if (awaitReady(supervisor) && (isColdStart() || feed(supervisor, () -> false, Input.Part.WARM_UP))) {
            runUnderLoad(supervisor);
        }
        if (stalls.isEmpty() && problems.isEmpty()) {
            awaitOutput(supervisor);
        }
        if (supervisor.isLate()) {
            problems.add("has not caught up after " + timeout().toSeconds() + " s");
        }
        // A fault can explain an offset that is never committed.
        ProgressChecker commits = plan == null && stalls.isEmpty() && problems.isEmpty() ? lastWait : null;
        if (commits != null && commits.uncommitted().isPresent()) {
            progress.accept("the service has processed its input; waiting up to " + SLOW_COMMIT.toSeconds()
                    + " s for it to commit the offsets");
            var _ = supervisor.await(SLOW_COMMIT, () -> commits.uncommitted().isEmpty());
        }
        supervisor.stop();
        if (commits != null) {
            commits.uncommitted().ifPresent(stalls::add);
        }
        notes.addAll(supervisor.notes());
        problems.addAll(supervisor.problems());
        if (lastWait != null && lastWait.awaitsCommitAtClose() && stalls.isEmpty()) {
            stalls.addAll(lastWait.conclude());
        }
        if (plan != null && plan.scenario() == Scenario.FREEZE) {
            supervisor.secondExitCode().ifPresent(code -> notes.add("the second instance exited with code " + code));
        }
        List<Integer> exits = supervisor.exitCodes();
        // A service without input can report a failed send only by exiting.
        hasFailed = settings.inputs().isEmpty() && exits.stream().anyMatch(code -> code != 0);
        if (!exits.isEmpty()) {
            notes.add("restarted " + (exits.size() == 1 ? "once" : exits.size() + " times") + " after exit code "
                    + exits.getLast());
        }
    }

    private boolean isColdStart() {
        return plan != null && plan.scenario() == Scenario.CRASH_BEFORE_FIRST_COMMIT;
    }

    private void runUnderLoad(Supervisor supervisor) {
        Map<Operation, Integer> before = successes();
        arm();
        Strike fault = strike;
        if (fault != null) {
            fault.prepare(supervisor);
        }
        BooleanSupplier hasHit = () -> fault != null && fault.hasHit();
        if (!(isColdStart()
                ? feed(supervisor, hasHit, Input.Part.WARM_UP, Input.Part.LOAD)
                : feed(supervisor, hasHit, Input.Part.LOAD))) {
            return;
        }
        if (plan != null && plan.operation() == Operation.COMMIT && !successes().containsKey(Operation.COMMIT)) {
            var _ = supervisor.await(SLOW_COMMIT, hasHit);
        }
        if (fault != null && fault.hasHit()) {
            fault.carryOut(supervisor);
        }
        count(before);
        kit.heal();
        if ((!isColdStart() || awaitReady(supervisor))
                && feed(supervisor, () -> false, Input.Part.REST)
                && fault != null) {
            count(before);
        }
    }

    private void count(Map<Operation, Integer> before) {
        successes().forEach((operation, count) -> counts.put(operation, count - before.getOrDefault(operation, 0)));
    }

    private Map<Operation, Integer> successes() {
        return kit.evidence().activity().successes(settings.faults().client());
    }

    /** A consumer that starts at the end of its topic would miss records that were written before it reads. */
    private boolean awaitReady(Supervisor supervisor) {
        Activity activity = kit.evidence().activity();
        List<String> topics = settings.inputTopics();
        BooleanSupplier isReady = () ->
                topics.isEmpty() ? activity.hasWorkAfter(-1) : topics.stream().allMatch(activity::isRead);
        Duration timeout = Collections.max(List.of(stallTimeout, ProgressChecker.STALL_TIMEOUT.multipliedBy(2)));
        BooleanSupplier isDecided =
                () -> isReady.getAsBoolean() || supervisor.exitCodes().size() >= MAX_RESTARTS_PER_PHASE;
        if (!supervisor.await(IDLE_HINT, isDecided) && !supervisor.isLate()) {
            if (plan == null) {
                progress.accept("waiting up to " + timeout.toSeconds() + " s for the service to "
                        + (activity.clients().isEmpty() ? "connect" : "start its work"));
            }
            var _ = supervisor.await(timeout.minus(IDLE_HINT), isDecided);
        }
        if (isReady.getAsBoolean()) {
            startup = Collections.max(List.of(startup, supervisor.uptime()));
            var _ = supervisor.await(AFTER_FIRST_FETCH, () -> false);
            return true;
        }
        String missing = topics.isEmpty()
                ? "has neither written nor read records; give it --input"
                : "has not read from "
                        + topics.stream()
                                .filter(topic -> !activity.isRead(topic))
                                .toList();
        problems.add(
                supervisor.exitCodes().size() >= MAX_RESTARTS_PER_PHASE
                        ? "the service exits whenever it is started; see its output"
                        : "the service " + missing + (activity.clients().isEmpty() ? "; " + Campaign.CONNECT : ""));
        return false;
    }

    /**
     * Writes parts of the input, and waits until the service has caught up or the condition holds.
     *
     * @return false if the run should end
     */
    private boolean feed(Supervisor supervisor, BooleanSupplier condition, Input.Part... parts) {
        if (settings.inputs().isEmpty()) {
            return watchUnfed(supervisor, condition);
        }
        settings.inputs()
                .forEach(input -> kit.topics()
                        .write(
                                input.topic(),
                                Stream.of(parts)
                                        .flatMap(part -> input.part(part).stream())
                                        .toList()));
        ProgressChecker checker = kit.checkers()
                .progress(new ProgressChecker.Scope(
                        "",
                        settings.inputTopics(),
                        () -> orEmpty(workspace.processedSoFar(), baseline != null && baseline.reportsProcessed()),
                        this::processingGroup,
                        settings.checks().id(),
                        true,
                        stallTimeout));
        int firstRestarts = supervisor.exitCodes().size();
        lastWait = checker;
        AtomicReference<List<Finding>> found = new AtomicReference<>(List.of());
        boolean hasEnded = supervisor.await(() -> {
            // A start takes time, but a crash loop must not postpone its finding for ever.
            if (isStarting(supervisor) && supervisor.exitCodes().size() - firstRestarts < MAX_RESTARTS_PER_PHASE) {
                checker.restartTimeout();
            }
            if (condition.getAsBoolean()) {
                return true;
            }
            Optional<List<Finding>> findings = checker.poll();
            findings.ifPresent(found::set);
            return findings.isPresent();
        });
        longestPause = Collections.max(List.of(longestPause, checker.longestPause()));
        stalls.clear();
        stalls.addAll(Objects.requireNonNull(found.get()));
        Set<String> allowed =
                settings.checks().allowed().stream().map(Arguments::nameOf).collect(Collectors.toSet());
        return hasEnded && stalls.stream().allMatch(finding -> allowed.contains(finding.kind()));
    }

    private boolean isStarting(Supervisor supervisor) {
        Duration usual = Collections.max(List.of(startup, baseline == null ? startup : baseline.startup()));
        return supervisor.uptime().compareTo(usual.multipliedBy(3)) < 0
                && !settings.inputTopics().stream().allMatch(kit.evidence().activity()::isRead);
    }

    /** Waits for output that follows the commit of its input, such as that of an outbox. */
    private void awaitOutput(Supervisor supervisor) {
        if (settings.inputs().isEmpty() || (baseline != null && !expectsAllOutput())) {
            return;
        }
        Duration quiet = baseline == null ? OUTPUT_PAUSE : OUTPUT_PAUSE.multipliedBy(3);
        for (int i = 0;
                i < MAX_OUTPUT_WAITS && (baseline == null || !kit.checkers().hasAll(baseline.outputs()));
                i++) {
            int writes = writes();
            if (!supervisor.await(quiet, () -> writes() > writes)) {
                return;
            }
            var _ = supervisor.await(Duration.ofSeconds(1), () -> false);
        }
    }

    private int writes() {
        return kit.evidence().activity().successes("").getOrDefault(Operation.PRODUCE, 0);
    }

    /** A service that makes its own load has no backlog to show a stall, but it must keep working. */
    private boolean watchUnfed(Supervisor supervisor, BooleanSupplier condition) {
        int before = kit.evidence().mark();
        Activity activity = kit.evidence().activity();
        if (!supervisor.await(stallTimeout, () -> condition.getAsBoolean() || activity.hasWorkAfter(before))) {
            problems.add("the service has done no work for " + stallTimeout.toSeconds() + " s"
                    + activity.unrecoveredError()
                            .map(error -> ", since " + error.text())
                            .orElse("; give it --input"));
            return false;
        }
        var _ = supervisor.await(UNFED_PHASE, condition);
        return true;
    }

    private String processingGroup() {
        return kit.checkers().processingGroup(settings.checks().group(), settings.inputTopics());
    }

    private static <T> @Nullable List<T> orEmpty(@Nullable List<T> list, boolean isExpected) {
        return list == null && isExpected ? List.of() : list;
    }

    private Checkers.Result check(@Nullable List<Name> reported) {
        Settings.Checks checks = settings.checks();
        // A program that fails has not reported any write as sent.
        List<String> sent = orEmpty(workspace.sent(), hasFailed || (baseline != null && baseline.reportsSent()));
        // Without a group or an input, there is nothing to compare with.
        List<Name> processed =
                settings.inputs().isEmpty() && kit.groups().allNames().isEmpty() ? null : reported;
        if (checks.isExactlyOnce() && processed == null && problems.isEmpty()) {
            problems.add(
                    "--exactly-once needs the processed records; give --processed, or append them to $BALSA_PROCESSED");
        }
        Set<Finding.Kind> allowed = new HashSet<>(checks.allowed());
        if (!checks.isExactlyOnce()) {
            allowed.add(Finding.Kind.PROCESSED_TWICE);
        }
        var expectations = new Expectations(
                processed,
                processed == null ? "" : checks.group(),
                settings.inputTopics(),
                baseline != null && expectsAllOutput() ? baseline.outputs() : Outputs.NONE,
                sent,
                checks.id(),
                List.of(),
                checks.isExactlyOnce(),
                allowed,
                null);
        if (!settings.isService() && processed != null) {
            checkBacklogOfJob(expectations);
        }
        Checkers.Result result = kit.checkers().check(expectations, stalls);
        observed = new Baseline(
                successes().keySet(),
                counts,
                reported != null,
                sent != null,
                leavesBacklog,
                result.outputs(),
                startup,
                duration,
                longestPause);
        return result;
    }

    /** A rejected write may end in a dead-letter topic, and a program that has stopped has a finding already. */
    private boolean expectsAllOutput() {
        return settings.isService()
                && stalls.isEmpty()
                && problems.isEmpty()
                && plan != null
                && plan.scenario() != Scenario.PRODUCE_REJECTED;
    }

    /** A job may stop with records left on purpose, so that counts only if it has not done so without faults. */
    private void checkBacklogOfJob(Expectations expectations) {
        String group = processingGroup();
        if (group.isEmpty() || (problems.isEmpty() && hasFailed)) {
            return;
        }
        for (Finding finding : kit.checkers()
                .progress(ProgressChecker.Scope.ofGroup(group, expectations, Duration.ZERO))
                .conclude()) {
            boolean isStall = finding.kind().equals(Arguments.nameOf(Finding.Kind.STALLED));
            leavesBacklog |= isStall;
            if (!isStall || (baseline != null && !baseline.leavesBacklog())) {
                stalls.add(finding);
            }
        }
    }

    private Trial conclude(String at, Checkers.Result result, boolean knowsRepeats) throws IOException {
        Verdict verdict = result.verdict();
        if (plan == null && problems.isEmpty() && verdict.passed()) {
            Campaign.whyUntestable(
                            successes().keySet(),
                            settings,
                            kit.evidence().activity().clients())
                    .ifPresent(problems::add);
        }
        List<String> details = new ArrayList<>(
                verdict.findings().stream().map(Finding::kind).distinct().toList());
        details.addAll(problems);
        Trial.Result outcome = Trial.Result.FAILED;
        if (details.isEmpty()) {
            outcome = whyNotExercised.isPresent() ? Trial.Result.NOT_EXERCISED : Trial.Result.SURVIVED;
            whyNotExercised.ifPresent(details::add);
        }
        details.addAll(notes);
        verdict.allowed().stream()
                .map(finding -> "allowed: " + finding.kind())
                .distinct()
                .forEach(details::add);
        String fault = plan == null ? Trial.NONE : plan.scenario().label();
        var trial = new Trial(
                fault,
                name,
                at,
                strike == null ? "" : strike.client(),
                outcome,
                duration.toMillis(),
                String.join(", ", details),
                knowsRepeats ? verdict.repeats() : null,
                verdict.findings(),
                verdict.allowed(),
                workspace.endOfOutput(),
                settings.repeatCommand().apply(plan == null ? "" : fault));
        var page = new TimelinePage.Run(
                name, outcome.label(), trial.isFailed(), trial.detail(), trial.command(), trial.output());
        Files.writeString(settings.report().resolve(name + ".html"), TimelinePage.render(result, page));
        return trial;
    }
}
