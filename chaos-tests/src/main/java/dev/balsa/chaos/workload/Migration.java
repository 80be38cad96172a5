package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.coverage.MigrationEvent;
import dev.balsa.chaos.coverage.MigrationInvariant;
import dev.balsa.chaos.workload.MirrorCommands.Command;
import dev.balsa.chaos.workload.SiteSnapshot.Reading;
import dev.balsa.chaos.workload.VerdictAudit.Sides;
import dev.balsa.mirror.CopyTransport;
import dev.balsa.mirror.Mirror;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The two sites, their applications and the mirror commands between them. Every exit code 0 is audited. */
final class Migration {
    /** A snapshot of offsets may wait for one transaction, after the previous snapshot has done so. */
    private static final long MAX_LAG_MS = 2 * LongTransactions.LENGTH_MS + 8_000;

    private static final long MAX_COMMAND_MS = 60_000;
    private static final long RECOVERY_MS = 4_000;

    /** A command that exits by itself. */
    enum Verb {
        PLAN,
        STATUS,
        VERIFY,
        PROMOTE,
        PROMOTE_VERIFY,
        PROMOTE_FORCE
    }

    record Invocation(Verb verb, MirrorScope scope) {}

    private record RunningMirror(Site copy, MirrorScope scope, Command command) {}

    final SortedMap<String, Application> applications = new TreeMap<>();
    final TaskProcess operator;
    final Randomness random;
    final Coverage coverage;
    Site source;
    Site copy;

    /** Whether requests of the commands may fail and arrive later. */
    boolean hasLateRequests;

    private final List<RunningMirror> mirrors = new ArrayList<>();
    private List<String> lastProblems = List.of();

    Migration(Site source, Site copy, Randomness random, Coverage coverage) {
        this.source = source;
        this.copy = copy;
        this.operator = source.client.caller();
        this.random = random;
        this.coverage = coverage;
        AccessAudit.watch(source, copy, coverage);
    }

    void reverse() {
        Site former = source;
        source = copy;
        copy = former;
        operator.log("the source is now " + source);
    }

    /** Returns the applications whose producers have not moved. */
    List<Application> unmoved() {
        return applications.values().stream()
                .filter(one -> one.producerSite == source)
                .toList();
    }

    /** Lets the applications run. */
    void work(long ms) {
        long endMs = source.nowMs() + ms;
        while (source.nowMs() < endMs) {
            workUnless(new CompletableFuture<>());
        }
    }

    private void workUnless(CompletableFuture<?> exit) {
        random.pick(List.copyOf(applications.values())).step();
        operator.scheduler().await(exit, random.between(1, 200));
    }

    /** Ends the faults, and waits until the clusters have recovered. */
    void heal() {
        hasLateRequests = false;
        work(Math.max(source.outageEndMs(), copy.outageEndMs()) + RECOVERY_MS - source.nowMs());
    }

    Sides snapshot() {
        SiteSnapshot ofCopy = SiteSnapshot.of(copy);
        applications.values().forEach(application -> application.checkKept(copy, ofCopy));
        return new Sides(SiteSnapshot.of(source), ofCopy);
    }

    private Command start(MirrorScope scope, Function<MirrorCommands, Command> starter) {
        CopyTransport transport = source.client.transport();
        Command command = starter.apply(
                new MirrorCommands(copy.processes, process -> new BalsaSource(transport, process), scope.settings()));
        command.process().loseResponses(_ -> hasLateRequests && random.chance(0.02) ? random.between(0, 2_000) : -1);
        return command;
    }

    /** Replaces the mirror of this direction. */
    void startMirror(MirrorScope scope) {
        stopMirror(copy);
        operator.log("RUN " + scope);
        mirrors.add(new RunningMirror(copy, scope, start(scope, MirrorCommands::run)));
    }

    /** Kills the mirror that writes to this site. It keeps no state, so a graceful stop would be the same. */
    void stopMirror(Site target) {
        for (RunningMirror mirror : List.copyOf(mirrors)) {
            if (mirror.copy() == target) {
                operator.log("the mirror to " + target + " is stopped");
                coverage.count(MigrationEvent.MIRRORS_STOPPED);
                mirror.command().process().kill();
                mirrors.remove(mirror);
            }
        }
    }

    /** Returns the scope of this direction's mirror, if it runs. */
    Optional<MirrorScope> mirrored() {
        return mirrors.stream()
                .filter(mirror ->
                        mirror.copy() == copy && !mirror.command().result().isDone())
                .map(RunningMirror::scope)
                .findFirst();
    }

    /** Requires that the running mirror copies in time what the source had, whatever its transactions do. */
    void awaitCopied(Sides before, MirrorScope scope, MigrationInvariant invariant) {
        if (unmoved().stream().anyMatch(one -> one.hasTransactions() && scope.hasTopic(one.topic))) {
            coverage.count(MigrationEvent.WAITS_BESIDE_TRANSACTIONS);
        }
        long deadlineMs = source.nowMs() + MAX_LAG_MS;
        Optional<String> lag;
        do {
            work(1_500);
            lag = new VerdictAudit("", scope, before, snapshot(), applications, coverage).lag();
        } while (lag.isPresent() && source.nowMs() < deadlineMs);
        String missing = lag.orElse("");
        invariant.require(coverage, lag.isEmpty(), () -> "After " + MAX_LAG_MS + " ms, the copy lacks " + missing);
    }

    /** Returns whether the command has exited with 0. */
    boolean run(Verb verb, MirrorScope scope) {
        return !run(List.of(new Invocation(verb, scope)), () -> {}, Set.of()).isEmpty();
    }

    /**
     * Runs commands at the same time, while the applications run, and returns those that have exited with 0.
     *
     * @param meanwhile what the operator does once they have started
     * @param known the positions that a forced promotion must keep
     */
    List<Invocation> run(List<Invocation> invocations, Runnable meanwhile, Set<Reading> known) {
        Sides before = snapshot();
        SequencedMap<Command, Invocation> running = new LinkedHashMap<>();
        for (Invocation invocation : invocations) {
            operator.sleep(running.isEmpty() ? 0 : random.between(0, 600));
            operator.log(invocation.toString());
            running.put(start(invocation.scope(), commands -> start(commands, invocation.verb())), invocation);
        }
        meanwhile.run();
        long deadlineMs = source.nowMs() + MAX_COMMAND_MS;
        List<Invocation> succeeded = new ArrayList<>();
        while (!running.isEmpty()) {
            if (source.nowMs() > deadlineMs) {
                throw Invariant.LIVENESS.violation(running.values() + " does not exit");
            }
            workUnless(CompletableFuture.anyOf(
                    running.keySet().stream().map(Command::result).toArray(CompletableFuture<?>[]::new)));
            for (Command command : List.copyOf(running.keySet())) {
                if (command.result().isDone()) {
                    Invocation invocation = Objects.requireNonNull(running.remove(command));
                    lastProblems = command.result().resultNow().problems();
                    count(invocation, before);
                    if (lastProblems.isEmpty()) {
                        audit(invocation, before, known);
                        succeeded.add(invocation);
                    }
                }
            }
        }
        return succeeded;
    }

    /** Starts a command, and kills it at any point. */
    void interrupt(Invocation invocation) {
        operator.log(invocation + " is going to be killed");
        Command command = start(invocation.scope(), commands -> start(commands, invocation.verb()));
        operator.scheduler().await(command.result(), random.between(1, random.chance(0.5) ? 50 : 600));
        coverage.count(MigrationEvent.COMMANDS_KILLED, command.result().isDone() ? 0 : 1);
        command.process().kill();
    }

    private static Command start(MirrorCommands commands, Verb verb) {
        return switch (verb) {
            case PLAN -> commands.start(Mirror::plan);
            case STATUS -> commands.status();
            case VERIFY -> commands.start(Mirror::verify);
            case PROMOTE -> commands.start(mirror -> mirror.promote(false));
            case PROMOTE_VERIFY -> commands.start(mirror -> mirror.promote(true));
            case PROMOTE_FORCE -> commands.forcePromotion();
        };
    }

    private void audit(Invocation invocation, Sides before, Set<Reading> known) {
        var audit =
                new VerdictAudit(invocation.toString(), invocation.scope(), before, snapshot(), applications, coverage);
        switch (invocation.verb()) {
            case PLAN -> audit.checkPlan();
            // It promises progress, which only an operator who waits can check.
            case STATUS -> {}
            case VERIFY -> audit.checkEqual(false);
            case PROMOTE, PROMOTE_VERIFY -> audit.checkEqual(true);
            case PROMOTE_FORCE -> audit.checkForced(known);
        }
    }

    private void count(Invocation invocation, Sides before) {
        coverage.count(lastProblems.isEmpty() ? MigrationEvent.COMMANDS_SUCCEEDED : MigrationEvent.COMMANDS_FAILED);
        if (!Set.of(Verb.VERIFY, Verb.PROMOTE, Verb.PROMOTE_VERIFY).contains(invocation.verb())) {
            return;
        }
        for (String topic : applications.keySet().stream()
                .filter(invocation.scope()::hasTopic)
                .toList()) {
            if (!before.copy().isCopyOf(before.source(), topic)) {
                coverage.count(MigrationEvent.COMMANDS_ON_MISSING_COPIES);
            } else if (VerdictAudit.isOutdated(before, topic)) {
                coverage.count(MigrationEvent.COMMANDS_ON_OUTDATED_COPIES);
            } else if (before.copy().isPromoted(topic) && lastProblems.isEmpty()) {
                coverage.count(MigrationEvent.SUCCESSES_WITH_PROMOTED_TOPICS);
            }
        }
    }

    /** Returns the problems of the command that has exited last. */
    List<String> lastProblems() {
        return lastProblems;
    }
}
