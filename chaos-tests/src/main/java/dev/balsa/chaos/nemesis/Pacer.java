package dev.balsa.chaos.nemesis;

import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.PlannedFault;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The clock of a plan. It follows real time, but stops while the cluster is behind the plan, so that faults overlap at
 * most as planned on any machine. Only the beginnings of faults follow it: an active fault heals in real time, since it
 * may be what a broker is waiting for. Never blocks; confined to one thread.
 */
final class Pacer {
    /** The plan's time that the start of a broker may take. A fault within it interrupts the broker's recovery. */
    private static final long START_MS = 1_000;

    /** Shorter waits are not reported. */
    private static final long REPORTED_WAIT_MS = 2_000;

    private record Active(PlannedFault planned, BooleanSupplier isDone) {}

    /** Keeps the clock from passing a time of the plan. */
    private record Hold(long atMs, String until) {}

    private final LongSupplier realMs;
    private final Supplier<List<Integer>> startingBrokers;
    private final Consumer<String> progress;
    private final List<Active> active = new ArrayList<>();
    /** The plan's time at which each broker that is still starting began to. */
    private final Map<Integer, Long> startsMs = new TreeMap<>();

    private final long beganRealMs;
    private long readRealMs;
    private long movedRealMs;
    private long planMs;
    private String reported = "";

    /** @param progress receives a line for each long wait */
    Pacer(LongSupplier realMs, Supplier<List<Integer>> startingBrokers, Consumer<String> progress) {
        this.realMs = realMs;
        this.startingBrokers = startingBrokers;
        this.progress = progress;
        this.beganRealMs = realMs.getAsLong();
        this.readRealMs = beganRealMs;
        this.movedRealMs = beganRealMs;
    }

    /** Advances the clock, and returns whether the plan's next fault may begin. */
    boolean isDue(PlannedFault next) {
        return advanceTo(next.atMs(), next.fault().kind());
    }

    /** Advances the clock, and returns whether the plan has ended with all its faults. */
    boolean isOver(long durationMs) {
        return advanceTo(durationMs, null);
    }

    /** Reports that the fault which was due has begun. The time in between does not count. */
    void onBegun(PlannedFault planned, BooleanSupplier isDone) {
        active.add(new Active(planned, isDone));
        readRealMs = realMs.getAsLong();
        movedRealMs = readRealMs;
    }

    /** Returns for how long the clock has stopped in total. */
    long stoppedMs() {
        return readRealMs - beganRealMs - planMs;
    }

    /** @param next null for the end of the plan */
    private boolean advanceTo(long dueMs, @Nullable FaultKind next) {
        Hold hold = firstHold(dueMs, next);
        long nowMs = realMs.getAsLong();
        long reachedMs = Math.min(planMs + nowMs - readRealMs, hold == null ? dueMs : Math.min(dueMs, hold.atMs()));
        readRealMs = nowMs;
        if (reachedMs > planMs) {
            planMs = reachedMs;
            movedRealMs = nowMs;
        }
        if (hold == null || hold.atMs() > planMs) {
            reported = "";
            return planMs >= dueMs;
        }
        if (nowMs - movedRealMs >= REPORTED_WAIT_MS && !hold.until().equals(reported)) {
            reported = hold.until();
            progress.accept("the plan waits at " + planMs / 1_000 + " s until " + reported);
        }
        return false;
    }

    private @Nullable Hold firstHold(long dueMs, @Nullable FaultKind next) {
        // A fault starts its brokers before it is done, so in this order no start is missed.
        active.removeIf(fault -> fault.isDone().getAsBoolean());
        List<Integer> starting = startingBrokers.get();
        startsMs.keySet().retainAll(starting);
        starting.forEach(broker -> startsMs.putIfAbsent(broker, planMs));

        List<Hold> holds = new ArrayList<>();
        for (Active fault : active) {
            PlannedFault planned = fault.planned();
            FaultKind kind = planned.fault().kind();
            long atMs = kind.isExclusive() ? planned.atMs() : planned.endMs();
            holds.add(new Hold(
                    next != null && mayOverlap(kind, next) ? atMs : Math.min(atMs, dueMs),
                    "fault " + planned.id() + " (" + kind.text() + ") is over"));
        }
        startsMs.forEach((broker, atMs) -> holds.add(new Hold(atMs + START_MS, "broker " + broker + " has started")));
        return holds.stream().min(Comparator.comparingLong(Hold::atMs)).orElse(null);
    }

    /** Whether the next fault may begin within the planned duration of an active one. */
    private static boolean mayOverlap(FaultKind active, FaultKind next) {
        boolean areRestarts = isRestart(active) && isRestart(next);
        return !next.isExclusive()
                && !(active.corruptsDisk() && next.corruptsDisk())
                && !(areRestarts && (active == FaultKind.ROLLING_RESTART || next == FaultKind.ROLLING_RESTART));
    }

    private static boolean isRestart(FaultKind kind) {
        return kind == FaultKind.RESTART || kind == FaultKind.ROLLING_RESTART;
    }
}
