package dev.balsa.chaos.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** The steps of one operator fault. The simulator and the process harness execute the same scripts. */
public final class OperatorScript {
    /** The faults whose scripts also run on real processes. */
    public static final List<FaultKind> KINDS = List.of(
            FaultKind.WIPE_DISK,
            FaultKind.RESTORE_OLD_DISK,
            FaultKind.WIPE_TWO_DISKS,
            FaultKind.WIPE_WITH_WRONG_VOTERS,
            FaultKind.RESTORE_WHILE_LAGGING,
            FaultKind.RESTORE_WITHOUT_WITNESS,
            FaultKind.DELETE_STATE,
            FaultKind.SWAPPED_VOTERS,
            FaultKind.UNREACHABLE_VOTERS,
            FaultKind.WRONG_ADVERTISED_ADDRESS);

    /**
     * Time for the followers of a healthy cluster to receive what is committed, and for peers to record a journal
     * position.
     */
    private static final long CATCH_UP_MS = 1_500;

    /** Time for restarted brokers to stop waiting for absent peers, elect leaders and accept writes. */
    private static final long WITHOUT_WITNESS_MS = 8_000;

    /** An action on one broker's machine. */
    public enum Action {
        KILL,
        /** Runs the usual start command, whatever the disk contains. */
        START,
        WIPE,
        /** Takes a crash-consistent copy of the running broker's disk. */
        BACK_UP,
        RESTORE,
        /** Deletes the state database and keeps the logs. */
        DELETE_STATE,
        /** Partitions the broker from the others. Only in the simulator. */
        CUT_OFF,
        RECONNECT
    }

    /** One step; each completes before the next begins. */
    public sealed interface Step {}

    public record OnBroker(Action action, int broker) implements Step {}

    /** Rewrites a stopped broker's configuration file. A misconfigured broker is allowed to exit. */
    public record Configure(int broker, Misconfiguration mistake) implements Step {}

    public record Sleep(long durationMs) implements Step {}

    /** Runs {@code cluster recover} until it completes. */
    public record Recover() implements Step {}

    /** @param clearsQuarantine whether a reported divergence is resolved by removing the quarantined data */
    public record AwaitHealth(boolean clearsQuarantine) implements Step {}

    private final List<Step> steps = new ArrayList<>();

    private OperatorScript() {}

    /**
     * @param planned a {@linkplain Fault#isScripted scripted} fault
     * @param targets the resolved target; a fault that involves a second broker uses the first target and the next id
     * @param brokers number of brokers; their ids start at 1
     */
    public static OperatorScript of(PlannedFault planned, List<Integer> targets, int brokers) {
        long durationMs = planned.durationMs();
        List<Integer> first = List.of(targets.getFirst());
        List<Integer> second = List.of(targets.getFirst() % brokers + 1);
        List<Integer> both = List.of(first.getFirst(), second.getFirst());
        List<Integer> witnesses = IntStream.rangeClosed(1, brokers)
                .boxed()
                .filter(id -> !both.contains(id))
                .toList();
        OperatorScript script = new OperatorScript();
        return switch (planned.fault().kind()) {
            case WIPE_DISK ->
                script.on(targets, Action.KILL, Action.WIPE).sleep(durationMs).on(targets, Action.START);
            case DELETE_STATE ->
                script.on(targets, Action.KILL, Action.DELETE_STATE)
                        .sleep(durationMs)
                        .on(targets, Action.START);
            // With the first broker down, every commit needs the survivor, so recovery must lose nothing.
            case WIPE_TWO_DISKS ->
                script.on(first, Action.KILL)
                        .sleep(CATCH_UP_MS)
                        .on(second, Action.KILL)
                        .on(both, Action.WIPE, Action.START)
                        .sleep(durationMs)
                        .then(new Recover())
                        .then(new AwaitHealth(false));
            case WIPE_WHILE_LAGGING -> script.wipeWhileLagging(planned, targets.getFirst(), brokers);
            case RESTORE_OLD_DISK ->
                script.rollBack(targets, durationMs).on(targets, Action.START).then(new AwaitHealth(false));
            // The restored and the lagging broker form a majority that lacks acknowledged records.
            case RESTORE_WHILE_LAGGING ->
                script.on(second, Action.KILL)
                        .rollBack(first, durationMs)
                        .on(both, Action.START)
                        .then(new AwaitHealth(false));
            case RESTORE_WITHOUT_WITNESS ->
                script.on(second, Action.KILL)
                        .rollBack(first, durationMs)
                        .on(witnesses, Action.KILL)
                        .on(both, Action.START)
                        .sleep(WITHOUT_WITNESS_MS)
                        .on(witnesses, Action.START)
                        .recoverIf(witnesses.size() > 1)
                        .then(new AwaitHealth(true));
            case WIPE_WITH_WRONG_VOTERS ->
                script.on(targets, Action.KILL, Action.WIPE)
                        .misconfigure(
                                targets,
                                planned.id() % 2 == 0
                                        ? Misconfiguration.SWAPPED_VOTERS
                                        : Misconfiguration.UNREACHABLE_VOTERS,
                                durationMs);
            case SWAPPED_VOTERS ->
                script.on(targets, Action.KILL).misconfigure(targets, Misconfiguration.SWAPPED_VOTERS, durationMs);
            case UNREACHABLE_VOTERS ->
                script.on(targets, Action.KILL).misconfigure(targets, Misconfiguration.UNREACHABLE_VOTERS, durationMs);
            case WRONG_ADVERTISED_ADDRESS ->
                script.on(targets, Action.KILL)
                        .misconfigure(targets, Misconfiguration.WRONG_ADVERTISED_ADDRESS, durationMs);

            default -> throw new IllegalArgumentException("Not an operator fault: " + PlanText.line(planned));
        };
    }

    public List<Step> steps() {
        return List.copyOf(steps);
    }

    /** Returns the brokers whose disk or configuration the script changes. */
    public List<Integer> affectedBrokers() {
        Set<Integer> affected = new TreeSet<>();
        for (Step step : steps) {
            if (step instanceof OnBroker(Action action, int broker)
                    && !Set.of(Action.KILL, Action.START, Action.CUT_OFF, Action.RECONNECT)
                            .contains(action)) {
                affected.add(broker);
            } else if (step instanceof Configure configure) {
                affected.add(configure.broker());
            }
        }
        return List.copyOf(affected);
    }

    /** The survivor is down or cut off while the next two brokers commit. It has all that preceded the fault. */
    private OperatorScript wipeWhileLagging(PlannedFault planned, int survivor, int brokers) {
        List<Integer> lost = List.of(survivor % brokers + 1, (survivor + 1) % brokers + 1);
        boolean isDown = planned.atMs() % 2 == 0;
        return sleep(CATCH_UP_MS)
                .on(List.of(survivor), isDown ? Action.KILL : Action.CUT_OFF)
                .sleep(planned.durationMs())
                .on(lost, Action.KILL, Action.WIPE, Action.START)
                .on(List.of(survivor), isDown ? Action.START : Action.RECONNECT)
                .sleep(CATCH_UP_MS)
                .then(new Recover())
                .then(new AwaitHealth(false));
    }

    private OperatorScript rollBack(List<Integer> brokers, long ageMs) {
        return on(brokers, Action.BACK_UP).sleep(Math.max(ageMs, CATCH_UP_MS)).on(brokers, Action.KILL, Action.RESTORE);
    }

    /** Each diverged witness rejoins with an empty log, so several of them can take a majority with them. */
    private OperatorScript recoverIf(boolean mayHaveLostMajority) {
        return mayHaveLostMajority ? sleep(CATCH_UP_MS).then(new Recover()) : this;
    }

    private OperatorScript misconfigure(List<Integer> stopped, Misconfiguration mistake, long durationMs) {
        stopped.forEach(broker -> steps.add(new Configure(broker, mistake)));
        on(stopped, Action.START).sleep(durationMs).on(stopped, Action.KILL);
        stopped.forEach(broker -> steps.add(new Configure(broker, Misconfiguration.NONE)));
        return on(stopped, Action.START);
    }

    private OperatorScript on(List<Integer> brokers, Action... actions) {
        for (Action action : actions) {
            brokers.forEach(broker -> steps.add(new OnBroker(action, broker)));
        }
        return this;
    }

    private OperatorScript sleep(long durationMs) {
        return then(new Sleep(durationMs));
    }

    private OperatorScript then(Step step) {
        steps.add(step);
        return this;
    }
}
