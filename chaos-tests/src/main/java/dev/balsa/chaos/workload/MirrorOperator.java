package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.MirrorCommands.Command;
import dev.balsa.mirror.Findings;
import dev.balsa.proto.v1.MirrorState;
import dev.balsa.proto.v1.ReportMirrorsRequest;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;

/** Keeps mirrors running, disturbs them, and promotes their topics. Fails the run if one stops or exits. */
final class MirrorOperator {
    private final MirrorCommands commands;
    private final Randomness random;
    private final Coverage coverage;
    private final List<TaskProcess> mirrors = new ArrayList<>();
    private boolean hasFaults;
    private List<String> problems = List.of();

    MirrorOperator(MirrorCommands commands, Randomness random, Coverage coverage) {
        this.commands = commands;
        this.random = random;
        this.coverage = coverage;
    }

    /** Returns why the last command has failed. */
    List<String> problems() {
        return problems;
    }

    void startMirror() {
        Command run = commands.run();
        TaskProcess process = run.process();
        process.loseResponses(this::onRequest);
        process.scheduler().start(() -> {
            process.scheduler().await(run.result(), Long.MAX_VALUE);
            throw Invariant.MIRROR_PROGRESS.violation(
                    "A mirror has exited: " + run.result().resultNow().problems());
        });
        mirrors.add(process);
    }

    /** Kills, pauses or adds a mirror. Until {@link #heal}, requests are also late. */
    void disturb() {
        hasFaults = true;
        int choice = random.between(0, 3);
        if (mirrors.isEmpty() || (choice == 0 && mirrors.size() == 1)) {
            startMirror();
        } else if (choice == 1) {
            random.pick(mirrors).pause(random.between(100, 6_000));
        } else if (choice == 2) {
            mirrors.remove(random.between(0, mirrors.size() - 1)).kill();
            coverage.count(Coverage.Event.MIRRORS_KILLED);
        }
    }

    void heal() {
        hasFaults = false;
        if (mirrors.isEmpty()) {
            startMirror();
        }
    }

    private long onRequest(Object request) {
        if (request instanceof ReportMirrorsRequest reports) {
            reports.getReportsList().stream()
                    .flatMap(report -> report.getPartitionsList().stream())
                    .filter(partition -> partition.getState() == MirrorState.MIRROR_STATE_STOPPED)
                    // A corrupt object hides the end of a tiered copy, until it is repaired or put back.
                    .filter(partition -> !partition.getDetail().startsWith("OBJECT_CORRUPT"))
                    .forEach(partition -> {
                        throw Invariant.MIRROR_PROGRESS.violation("A partition has stopped: " + partition.getDetail());
                    });
        }
        return hasFaults && random.chance(0.03) ? random.between(0, random.chance(0.5) ? 5 : 4_000) : -1;
    }

    /** Runs {@code promote} once, on a task of the caller, and returns whether it has succeeded. */
    boolean promote(TaskProcess caller, boolean isForced) {
        Command command =
                isForced ? commands.forcePromotion() : commands.start(mirror -> mirror.promote(random.chance(0.5)));
        command.process().loseResponses(this::onRequest);
        caller.scheduler()
                .await(command.result(), hasFaults && random.chance(0.3) ? random.between(1, 1_500) : Long.MAX_VALUE);
        command.process().kill();
        problems = command.result().thenApply(Findings::problems).getNow(List.of("killed"));
        return problems.isEmpty();
    }
}
